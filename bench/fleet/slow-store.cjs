// Makes an S3 server as slow as a distant one. PUTs take 60 ms at the median and 250 ms at p99, with a log-normal distribution.
// Arguments: the port to listen on, the server's URL. GET /puts returns the figures of the PUTs since its last call.
const http = require("node:http");

const [port, target] = process.argv.slice(2);
const medianMs = 60;
const sigma = Math.log(250 / medianMs) / 2.3263;
const agent = new http.Agent({ keepAlive: true });
let times = [];
let since = performance.now();

const normal = () => Math.sqrt(-2 * Math.log(1 - Math.random())) * Math.cos(2 * Math.PI * Math.random());

function takeFigures() {
  times.sort((a, b) => a - b);
  const at = (share) => times[Math.floor(times.length * share)];
  const figures = { perSecond: (1000 * times.length) / (performance.now() - since), p50: at(0.5), p99: at(0.99) };
  [times, since] = [[], performance.now()];
  return figures;
}

http.createServer((request, response) => {
  if (request.url === "/puts") {
    response.end(JSON.stringify(takeFigures()));
    return;
  }
  const began = performance.now();
  const isPut = request.method === "PUT";
  const forwarded = http.request(target + request.url, { method: request.method, headers: request.headers, agent }, (answer) => {
    // The real server's time is part of the delay.
    const due = began + (isPut ? medianMs * Math.exp(sigma * normal()) : 0);
    setTimeout(() => {
      if (isPut) times.push(performance.now() - began);
      answer.pipe(response.writeHead(answer.statusCode, answer.headers));
    }, Math.max(0, due - performance.now()));
  });
  forwarded.on("error", () => response.destroy());
  request.pipe(forwarded);
}).listen(Number(port), "127.0.0.1");

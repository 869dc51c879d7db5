// Makes each GET of an S3 server take 30 ms until its first byte.
// Arguments: the port to listen on, the server's URL. GET /gets returns the number of GETs of segments since its last call.
const http = require("node:http");

const [port, target] = process.argv.slice(2);
const delayMs = 30;
const agent = new http.Agent({ keepAlive: true });
let gets = 0;

http.createServer((request, response) => {
  if (request.url === "/gets") {
    response.end(String(gets));
    gets = 0;
    return;
  }
  const isGet = request.method === "GET";
  if (isGet && request.url.includes(".seg")) gets++;
  // The real server's time is part of the delay.
  const due = performance.now() + delayMs;
  const forwarded = http.request(target + request.url, { method: request.method, headers: request.headers, agent }, (answer) => {
    const pass = () => answer.pipe(response.writeHead(answer.statusCode, answer.headers));
    if (isGet) setTimeout(pass, Math.max(0, due - performance.now()));
    else pass();
  });
  forwarded.on("error", () => response.destroy());
  request.pipe(forwarded);
}).listen(Number(port), "127.0.0.1");

// A network between regions, on loopback. It has a port for each region, and delays all bytes by half the round trip.
// Argument: the round trip in ms. It answers each line of its input with one line:
//   open NAME          opens a port for a region, and prints it
//   route NAME PORT    forwards that port's connections to a port of the region's server
//   cut, mend          closes all connections and refuses new ones, or accepts them again
const net = require("node:net");
const readline = require("node:readline");

const delayMs = Number(process.argv[2]) / 2;
const routes = new Map();
const sockets = new Set();
let isCut = false;

// Timers of equal length fire in order, so the bytes keep theirs.
function forward(from, to) {
  sockets.add(from);
  from.on("data", (bytes) => setTimeout(() => to.destroyed || to.write(bytes), delayMs));
  from.on("error", () => from.destroy());
  from.on("close", () => {
    sockets.delete(from);
    setTimeout(() => to.end(), delayMs);
  });
}

function accept(name, client) {
  if (isCut || !routes.has(name)) {
    client.destroy();
    return;
  }
  const server = net.connect({ host: "127.0.0.1", port: routes.get(name), noDelay: true });
  forward(client, server);
  forward(server, client);
}

readline.createInterface({ input: process.stdin }).on("close", () => process.exit()).on("line", (line) => {
  const [command, name, port] = line.split(" ");
  if (command === "open") {
    const listener = net.createServer({ noDelay: true }, (client) => accept(name, client));
    listener.listen(0, "127.0.0.1", () => console.log(listener.address().port));
    return;
  }
  if (command === "route") routes.set(name, Number(port));
  else isCut = command === "cut";
  if (isCut) sockets.forEach((socket) => socket.destroy());
  console.log("done");
});

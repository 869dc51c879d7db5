// Opens the console's overview in Chromium, and prints a name and a figure on each line. For bench/console.sh.
//   node measure.cjs PLAYWRIGHT_FOLDER URL SERVER_PID SECONDS
const fs = require('node:fs');
const { setTimeout: wait } = require('node:timers/promises');

const [folder, url, pid, seconds] = process.argv.slice(2);

// The page is usable when it shows a figure. It is interactive then too, because the server renders only over the WebSocket.
async function visit(browser) {
  const page = await (await browser.newContext()).newPage();
  const network = await page.context().newCDPSession(page);
  let bytes = 0;
  network.on('Network.loadingFinished', e => { bytes += e.encodedDataLength; });
  network.on('Network.webSocketFrameReceived', e => { bytes += Buffer.byteLength(e.response.payloadData, 'base64'); });
  await network.send('Network.enable');
  await page.addInitScript(() => {
    window.usableAt = new Promise(resolve => {
      new MutationObserver(() => document.querySelector('.tile-value') && requestAnimationFrame(() => resolve(performance.now())))
        .observe(document, { childList: true, subtree: true });
    });
  });
  await page.goto(url);
  return { page, ms: await page.evaluate('usableAt'), bytes };
}

// Linux counts time in hundredths of a second, so ticks a second are per cent of a core.
function ticksOf(task) {
  const [name, rest] = fs.readFileSync(`/proc/${task}/stat`, 'utf8').split(') ');
  return { name, ticks: rest.split(' ').slice(11, 13).reduce((sum, t) => sum + Number(t), 0) };
}

// In a server's first minutes, .NET compiles the busy methods again. That happens once, on threads that come and go.
const compilers = new Map();
function compilerTicks() {
  for (const thread of fs.readdirSync(`/proc/${pid}/task`)) {
    try {
      const { name, ticks } = ticksOf(`${pid}/task/${thread}`);
      if (name.includes('.NET Tiered')) compilers.set(thread, ticks);
    } catch {
      // The thread has ended.
    }
  }
  return [...compilers.values()].reduce((sum, ticks) => sum + ticks, 0);
}

async function percentOfCore() {
  const before = { all: ticksOf(pid).ticks, compiler: compilerTicks(), time: performance.now() };
  const watch = setInterval(compilerTicks, 500);
  await wait(seconds * 1000);
  clearInterval(watch);
  const perSecond = ticks => 1000 * ticks / (performance.now() - before.time);
  const compiler = perSecond(compilerTicks() - before.compiler);
  return { work: perSecond(ticksOf(pid).ticks - before.all) - compiler, compiler };
}

(async () => {
  const browser = await require(folder).chromium.launch({ executablePath: '/usr/bin/chromium' });
  await wait(3000);
  const idle = ticksOf(pid).ticks - compilerTicks();
  const first = await visit(browser);
  const firstWork = 10 * (ticksOf(pid).ticks - compilerTicks() - idle);
  await first.page.context().close();
  await wait(1000);
  const later = await visit(browser);
  await wait(5000);
  const open = await percentOfCore();
  await browser.close();
  await wait(1000);
  const closed = await percentOfCore();
  const figures = {
    first: first.ms, firstWork, later: later.ms, kilobytes: later.bytes / 1000, closed: closed.work, added: open.work - closed.work,
    compiler: open.compiler,
  };
  for (const [name, value] of Object.entries(figures)) console.log(name, value);
})();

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

// Linux counts the time of a process in hundredths of a second, so ticks a second are per cent of a core.
async function percentOfCore() {
  const ticks = () => fs.readFileSync(`/proc/${pid}/stat`, 'utf8').split(' ').slice(13, 15).reduce((sum, t) => sum + Number(t), 0);
  const before = ticks();
  await wait(seconds * 1000);
  return (ticks() - before) / seconds;
}

(async () => {
  const browser = await require(folder).chromium.launch({ executablePath: '/usr/bin/chromium' });
  await wait(3000);
  const first = await visit(browser);
  await first.page.context().close();
  await wait(1000);
  const later = await visit(browser);

  // The runtime compiles the console's code again during the first seconds.
  await wait(seconds * 1000);
  const open = await percentOfCore();
  await browser.close();
  await wait(1000);
  const closed = await percentOfCore();
  const figures = { first: first.ms, later: later.ms, kilobytes: later.bytes / 1000, closed, added: open - closed };
  for (const [name, value] of Object.entries(figures)) console.log(name, value);
})();

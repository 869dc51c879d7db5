// Shows the values of a TimeChart under the pointer. It runs in the browser, so moving the pointer costs the server nothing.
(() => {
  let readout = null;

  function add(parent, tag, text) {
    return parent.appendChild(Object.assign(document.createElement(tag), { textContent: text }));
  }

  // Each point of a line is an L in its path, and has its text at the same place in data-values.
  function nearest(series, x) {
    const lefts = [...series.querySelector('.line').getAttribute('d').matchAll(/L(\d+)/g)].map(match => Number(match[1]));
    const index = lefts.reduce((best, left, i) => (Math.abs(left - x) < Math.abs(lefts[best] - x) ? i : best), 0);
    return Math.abs(lefts[index] - x) < 50 ? series.dataset.values.split('|')[index] : '–';
  }

  function show(event) {
    readout?.remove();
    const chart = event.type === 'pointermove' && event.target.closest?.('.chart > svg[data-from]');
    if (!chart) return;
    const box = chart.getBoundingClientRect();
    const share = (event.clientX - box.left) / box.width;
    readout = add(document.body, 'div', '');
    readout.className = share > 0.6 ? 'chart-readout leftwards' : 'chart-readout';
    readout.ariaHidden = 'true';
    Object.assign(readout.style, { left: `${event.clientX}px`, top: `${box.top}px`, height: `${box.height}px` });
    const list = add(readout, 'div', new Date(Number(chart.dataset.from) + share * chart.dataset.span).toISOString().slice(11, 19));
    for (const series of chart.querySelectorAll('g')) {
      const line = add(list, 'span', series.dataset.name);
      line.style.cssText = series.style.cssText;
      add(line, 'b', nearest(series, 1000 * share));
    }
  }

  for (const type of ['pointermove', 'pointerleave', 'scroll', 'click']) document.addEventListener(type, show, true);
})();

// Starts Blazor, keeps the tab connected, and switches between light and dark. Features add their functions to `streamhouse`.
window.streamhouse = {};

(() => {
  const systemIsDark = matchMedia('(prefers-color-scheme: dark)');
  const systemTheme = () => (systemIsDark.matches ? 'dark' : 'light');
  const applyTheme = () => { document.documentElement.dataset.theme = localStorage.getItem('theme') ?? systemTheme(); };

  // A choice that equals the system's is forgotten, so the console follows the system again.
  function switchTheme() {
    const chosen = document.documentElement.dataset.theme === 'dark' ? 'light' : 'dark';
    if (chosen === systemTheme()) localStorage.removeItem('theme');
    else localStorage.setItem('theme', chosen);
    applyTheme();
  }

  applyTheme();
  systemIsDark.addEventListener('change', applyTheme);
  addEventListener('storage', applyTheme);
  document.addEventListener('click', event => {
    if (event.target.closest('[data-switch-theme]')) switchTheme();
    if (event.target.closest('[data-skip]')) document.querySelector('main').focus();
  });

  let circuit = null;
  let isReconnecting = false;
  const reportVisibility = () => circuit?.invokeMethodAsync('SetVisible', !document.hidden).catch(() => {});

  streamhouse.attach = reference => {
    circuit = reference;
    if (document.hidden) reportVisibility();
  };

  streamhouse.setTitle = title => { document.title = title; };
  streamhouse.reveal = element => element?.scrollIntoView({ block: 'nearest' });

  function showConnection(text) {
    const banner = document.getElementById('connection');
    banner.textContent = text;
    banner.hidden = !text;
    document.querySelector('.shell')?.toggleAttribute('inert', !!text);
  }

  // Only the server that had the circuit can resume it. Any other one shows the same page after a reload, because the address holds its state.
  async function tryToReturn() {
    const probe = await fetch('/_console/probe', { signal: AbortSignal.timeout(10000) });
    if (probe.status >= 500) return false;
    if (!probe.ok || !circuit || !(await Blazor.reconnect())) {
      location.reload();
      await new Promise(resolve => setTimeout(resolve, 30000));
      return false;
    }
    return true;
  }

  async function reconnect() {
    if (isReconnecting) return;
    isReconnecting = true;
    for (let attempt = 0; ; attempt++) {
      // The first wait hides the end of the connection when the person leaves the page.
      await new Promise(resolve => setTimeout(resolve, Math.min(300 * 2 ** attempt, 3000) * (1 + Math.random() / 2)));
      showConnection('The server does not respond. Reconnecting…');
      if (await tryToReturn().catch(() => false)) break;
    }
    isReconnecting = false;
    showConnection('');
    reportVisibility();
  }

  // Without negotiation a connection is a single request, so a load balancer may send it to any server.
  const start = () => Blazor.start({
    ssr: { disableDomPreservation: true },
    circuit: {
      configureSignalR: signalR => signalR.withUrl('/_blazor', { skipNegotiation: true, transport: 1 }),
      reconnectionHandler: { onConnectionDown: reconnect, onConnectionUp: () => {} },
    },
  });

  document.addEventListener('visibilitychange', reportVisibility);
  document.addEventListener('DOMContentLoaded', () => {
    // After a logout, the other tabs of this browser must not stay logged in.
    const logins = new BroadcastChannel('logins');
    if (document.querySelector('[data-login]') && sessionStorage.getItem('leaving')) logins.postMessage('ended');
    sessionStorage.removeItem('leaving');
    document.addEventListener('submit', ({ target }) => target.matches('[action="/logout"]') && sessionStorage.setItem('leaving', '1'));
    if (!window.Blazor) return;
    logins.onmessage = () => location.reload();
    start();

    // Blazor does not report a first connection that fails. It only shows its error.
    const error = document.getElementById('blazor-error-ui');
    new MutationObserver(() => {
      if (!circuit && error.style.display === 'block') {
        error.style.display = 'none';
        reconnect();
      }
    }).observe(error, { attributes: true });
  });
})();

// Collects records from the server, and then copies or saves them.
(() => {
  let parts = [];
  const take = () => parts.splice(0);

  // Browsers offer the clipboard's API only with HTTPS or on localhost.
  function copyBySelection(text) {
    const field = Object.assign(document.createElement('textarea'), { value: text, className: 'visually-hidden' });
    const focused = document.activeElement;
    document.body.append(field);
    field.select();
    const isCopied = document.execCommand('copy');
    field.remove();
    focused?.focus();
    if (!isCopied) throw new Error('The browser has refused to copy.');
  }

  streamhouse.records = {
    begin: () => { parts = []; },
    add: (text, isEarlier) => { parts[isEarlier ? 'unshift' : 'push'](text); },
    copy: () => (navigator.clipboard ? navigator.clipboard.writeText(take().join('')) : copyBySelection(take().join(''))),
    save: name => {
      const href = URL.createObjectURL(new Blob(take(), { type: 'application/x-ndjson' }));
      Object.assign(document.createElement('a'), { href, download: name }).click();
      setTimeout(() => URL.revokeObjectURL(href), 60000);
    },
    focus: element => element?.focus(),
  };
})();

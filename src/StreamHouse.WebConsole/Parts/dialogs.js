// The keyboard in dialogs, and their errors on small screens.
(() => {
  const seen = new WeakSet();

  // Typing replaces the value with which a dialog opens. Otherwise "3" after "6" would save 63.
  document.addEventListener('focusin', ({ target }) => {
    if (target !== target.closest('.mud-dialog')?.querySelector('input[type=text]') || seen.has(target)) return;
    seen.add(target);
    target.select();
  });

  document.addEventListener('keydown', event => {
    const dialog = event.key === 'Enter' && event.target.closest('.mud-dialog');
    if (!dialog) return;
    const wanted = dialog.querySelector('textarea[data-wanted]:enabled');
    if (event.ctrlKey || event.metaKey || event.target.matches('select')) {
      // A field reports its text when it loses the focus.
      const button = dialog.querySelector('.mud-button-filled');
      event.preventDefault();
      button?.focus();
      button?.click();
    } else if (event.target.matches('input') && wanted?.value === '') {
      event.preventDefault();
      wanted.focus();
    }
  });

  new MutationObserver(() => {
    const error = document.querySelector('.mud-dialog .notice[role=alert]');
    if (!error || seen.has(error)) return;
    seen.add(error);
    error.scrollIntoView({ block: 'nearest' });
  }).observe(document.documentElement, { childList: true, subtree: true });
})();

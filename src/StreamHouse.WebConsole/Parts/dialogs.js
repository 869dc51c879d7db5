// The keyboard in dialogs, and their errors on small screens.
(() => {
  const seen = new WeakSet();

  // Typing replaces the value with which a dialog opens. Otherwise "3" after "6" would save 63.
  document.addEventListener('focusin', ({ target }) => {
    if (target !== target.closest('.mud-dialog')?.querySelector('input[type=text]') || seen.has(target)) return;
    seen.add(target);
    target.select();
  });

  // The server puts the focus into a dialog a round trip after it has shown it. By then a quick person may be typing in another field.
  // Blazor and MudBlazor have no option for that, but all their moves of the focus end in this method.
  const { focus } = HTMLElement.prototype;
  let placed;
  HTMLElement.prototype.focus = function (options) {
    const field = document.activeElement;
    const isChosen = field !== placed && field?.matches('input[type=text], input[type=password], textarea');
    const isByServer = !(window.event instanceof UIEvent);
    if (isChosen && isByServer && field.closest('.mud-dialog')?.contains(this)) return;
    placed = this;
    focus.call(this, options);
  };

  // The second click of a double click would open a second dialog, or press the button that has replaced the first.
  document.addEventListener('click', event => {
    if (event.detail < 2 || !event.target.closest('button') || event.target.closest('.pager, .record-more, [data-menu], [data-switch-theme]')) return;
    event.preventDefault();
    event.stopImmediatePropagation();
  }, { capture: true });

  document.addEventListener('keydown', event => {
    const dialog = event.key === 'Enter' && event.target.closest('.mud-dialog');
    if (!dialog) return;
    if (event.repeat && !event.target.matches('textarea')) {
      event.preventDefault();
      return;
    }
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

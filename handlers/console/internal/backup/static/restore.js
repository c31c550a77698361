// Opens a backup as soon as the form has one and its key. Opening replaces nothing.
(() => {
  const form = document.getElementById('choose-backup');
  const opening = document.getElementById('opening');
  const {file, key, keyfile} = form.elements;
  const hasBackup = () => file.files.length || form.querySelector('[name=backup]:checked');
  const hasKey = () => keyfile.files.length || /AGESECRETKEY[1IL].{58}/.test(key.value.toUpperCase().replace(/[^A-Z0-9]/g, ''));
  form.addEventListener('input', () => { if (opening.hidden && hasBackup() && hasKey()) form.requestSubmit(); });
  form.addEventListener('submit', event => {
    if (!opening.hidden) event.preventDefault(); // a second tap would begin the upload again
    opening.hidden = false;
  });
  addEventListener('pageshow', () => { opening.hidden = true; });
})();

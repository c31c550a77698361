// The button that prints the recovery key. Without scripts, the browser's own menu does.
Object.assign(document.getElementById("print-key"), { hidden: false, onclick: () => print() });

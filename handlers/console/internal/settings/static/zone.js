// Fills the choice of a time zone. If the shop has none yet, it proposes the browser's.
"use strict";
{
  const choice = document.getElementById("zone");
  const chosen = choice.value || Intl.DateTimeFormat().resolvedOptions().timeZone || "UTC";
  const names = [...new Set([chosen, ...Intl.supportedValuesOf?.("timeZone") ?? []])].sort();
  choice.replaceChildren(...names.map((name) => new Option(name.replaceAll("_", " "), name, false, name === chosen)));
  choice.lang = "en"; // the names are the same in every language
}

// writeTime writes a time as the server does. Its layout is one of region.go, in the notation of Go's package time.
"use strict";
const timeReaders = {};
function writeTime(layout, ms, timeZone = "UTC") {
  timeReaders[timeZone] ??= new Intl.DateTimeFormat("en-US", {
    timeZone, hourCycle: "h23", year: "numeric", month: "2-digit", day: "2-digit", hour: "2-digit", minute: "2-digit", second: "2-digit",
  });
  const { year, month, day, hour, minute, second } = Object.fromEntries(timeReaders[timeZone].formatToParts(ms).map((part) => [part.type, part.value]));
  const parts = { 2006: year, "01": month, "02": day, 15: hour, 3: hour % 12 || 12, "04": minute, "05": second, PM: hour < 12 ? "AM" : "PM" };
  return layout.replace(/\d+|PM/g, (name) => parts[name]);
}

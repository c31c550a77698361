// What the cashier sees of the receipt printer. With one, every link that would print through the browser goes to it.
import { Printer } from "./booking/printer.mjs";
import { api, button, byId, device, fill, h, say, till, tillName } from "./till.js";

export const printer = new Printer({ api, tillName, printsAlways: () => Boolean(device.get("print")) });

// findPrinter learns what the till has, and shows the buttons that need a drawer.
export async function findPrinter() {
  if (!("sells" in till.dataset)) return;
  await printer.refresh();
  till.toggleAttribute("data-drawer", printer.hasDrawer);
}
addEventListener("focus", findPrinter); // the owner may have set one up meanwhile

// printBooked follows a new entry to the printer. Without one, the browser prints it if it always does.
export function printBooked({ kind, number }) {
  if (printer.isSetUp) follow(printer.jobOf(number), kind !== "no_sale" && { number });
  else if (device.get("print")) window.comandaPrint?.(number);
}

let latest = null; // the job whose result is shown

async function follow(coming, subject) {
  latest = coming;
  byId("printer-notice")?.remove();
  const job = await coming;
  const failed = job.paper_failed || job.drawer_failed;
  if (!failed && (latest !== coming || !job.unprintable)) return;
  if (job.state === "no_printer") findPrinter();

  const sentences = [
    job.state !== "done" && say("till.printer.state." + job.state),
    job.paper_failed && subject && say("till.printer.no_paper_for", { What: subject.number ?? say("till.printer.account") }),
    job.drawer_failed && say("till.printer.drawer_shut"),
    !failed && say("till.printer.unprintable", { Characters: job.unprintable }),
  ];
  const notice = h("div", { id: "printer-notice", class: "also warn", role: "alert" });
  const offers = job.paper_failed && subject && [
    button(say("till.printer.copy"), () => follow(printer.print(subject), subject)),
    button(say("till.printer.by_browser"), () => window.comandaPrint(addressOf(subject))),
  ];
  fill(notice, h("p", {}, sentences.filter(Boolean).join(" ")), h("p", { class: "buttons" }, offers, button(say("till.printer.dismiss"), () => notice.remove())));
  byId("printer-notice")?.remove();
  const dialog = [...document.querySelectorAll("dialog[open]")].at(-1);
  const belongsToDialog = dialog?.querySelector("a[data-print], .to-count");
  if (belongsToDialog) dialog.querySelector("h2").after(notice);
  else byId("fault").after(notice);
}

const entryPath = "/till/paper/", accountPath = "/till/account/";

function addressOf({ number, customer_id }) {
  return number ? entryPath + encodeURIComponent(number) + "?copy=1" : accountPath + encodeURIComponent(customer_id);
}

function subjectOf({ pathname }) {
  if (pathname.startsWith(accountPath)) return { customer_id: decodeURIComponent(pathname.slice(accountPath.length)) };
  return { number: decodeURIComponent(pathname.slice(entryPath.length)) };
}

// This listener is on the body, so it comes before that of paper.js.
document.body.addEventListener("click", (e) => {
  const link = e.target.closest("a[data-print]");
  if (!link || !printer.isSetUp || e.ctrlKey || e.metaKey || e.shiftKey) return;
  e.preventDefault();
  e.stopPropagation();
  if (e.detail > 1) return; // the second click of a double one
  const subject = subjectOf(link);
  follow(printer.print(subject), subject);
});

// A line far beyond the usual is confirmed before it enters the cart. The server books whatever it is asked to.
import { Fault } from "./booking/api.mjs";
import { device, figure, measure, say } from "./till.js";
import { ask, quiet } from "./till.input.js";

const mostUsualKilos = 20, mostUsualPieces = 99, timesTheUsual = 10;

// The totals of the device's last sales say what is usual for a price that has no list price to compare with.
const salesRemembered = 30, salesNeeded = 5;
export const rememberTotal = (sale) => device.set("totals", [Number(sale.total), ...device.get("totals") ?? []].slice(0, salesRemembered));

// doubtOf says in a sentence what is unusual about a priced line, or returns "".
function doubtOf(line, priced) {
  const quantity = Number(priced.quantity), price = Number(priced.price), totals = device.get("totals") ?? [];
  if (priced.unit === "kilo" && quantity > mostUsualKilos) return say("till.unusual.weight");
  if (priced.unit === "piece" && quantity > mostUsualPieces) return say("till.unusual.pieces");
  const listed = Number(priced.list_price ?? 0);
  if (listed && price >= timesTheUsual * listed) return say("till.unusual.price", { Price: figure(priced.list_price) });
  const priceIsOpen = line.price && !listed;
  if (priceIsOpen && totals.length >= salesNeeded && price > timesTheUsual * Math.max(...totals)) return say("till.unusual.amount");
  return "";
}

// confirmUnusual throws unless the cashier wants the line. One that was confirmed may double before it is asked about again.
export async function confirmUnusual(line, priced) {
  const doubt = doubtOf(line, priced), total = Number(priced.total);
  if (!doubt || total <= 2 * line.confirmedTotal) return;
  await quiet();
  const wanted = await ask({
    id: "unusual", title: say("till.unusual.title", { Much: measure(priced.quantity, priced.unit), Name: priced.name, Total: figure(priced.total) }),
    lead: doubt, ok: say("till.unusual.right"), books: true,
  });
  if (!wanted) throw new Fault(say("till.unusual.not_taken") + " " + doubt, 400);
  line.confirmedTotal = total;
}

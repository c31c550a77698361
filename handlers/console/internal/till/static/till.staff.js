// The dialogs that take a PIN: the change of cashier, and the owner's approval.
import { api, byId, complain, figure, h, isZero, measure, say } from "./till.js";
import { ask, quiet } from "./till.input.js";
import { moneyOf, sums } from "./till.acts.js";

const readStaff = async () => (await api.read("/api/till/staff")).items;

// askPIN asks for one of some users and a PIN, until use returns without a fault. It gives true, or null if it is left.
// Of several names none is chosen beforehand, since a PIN that is typed for the wrong name costs that user a try.
function askPIN({ users, use, ...dialog }) {
  const labelOf = (user) => user.locked ? say("till.pin.locked", { Name: user.name }) : user.name;
  const onlyName = users.length === 1 ? users[0].name : "";
  return ask({
    ...dialog,
    fields: [
      { name: "name", label: say("till.pin.who"), value: onlyName, choices: users.map((user) => [user.name, labelOf(user)]) },
      { name: "pin", label: say("till.pin.label"), number: true, need: true, most: 20 },
    ],
    onInput: (_, form) => form.elements.pin.focus({ preventScroll: true }), // after a tap on a name, the digits follow
    async submit({ name, pin }) {
      if (!name) {
        throw new Error(say("till.pin.choose"));
      }
      byId(dialog.id).querySelector("[name=pin]").value = "";
      await use(name, pin);
      return true;
    },
  });
}

async function changeCashier() {
  const users = await readStaff();
  const byPassword = h("p", {}, h("a", { href: "/login" }, say("till.switch.by_password")));
  const dialog = { id: "switch", title: say("till.switch.title"), extra: byPassword };
  if (!users.length) {
    return ask({ ...dialog, lead: say("till.switch.nobody") });
  }
  const use = (name, pin) => api.call("POST", "/api/till/switch", JSON.stringify({ name, pin }));
  const hasChanged = await askPIN({ ...dialog, ok: say("till.switch.do"), users, use });
  if (hasChanged) {
    location.reload();
  }
}

// offerSwitch makes the header's name a button.
export function offerSwitch() {
  const seller = byId("seller");
  if (!seller) {
    return;
  }
  let isAsking = false;
  seller.disabled = false;
  seller.addEventListener("click", async () => {
    if (isAsking || document.querySelector("dialog[open]")) {
      return;
    }
    isAsking = true;
    await changeCashier().catch(complain);
    isAsking = false;
  });
  document.addEventListener("keydown", (e) => {
    if (e.key === "F10") {
      e.preventDefault();
      seller.click();
    }
  });
}

function lineLabel(l) {
  const label = [`${measure(l.quantity, l.unit)} × ${l.name}`];
  if (l.list_price) {
    label.push(say("till.approval.price", { Price: figure(l.price), Listed: figure(l.list_price) }));
  }
  if (!isZero(l.discount)) {
    label.push(say("till.sell.off", { Amount: figure(l.discount) }));
  }
  if (!l.sku) {
    label.push(say("till.sell.free"));
  }
  return label.join(" · ");
}

// actToApprove shows the owner who wants to book what, and why it needs her.
function actToApprove(e, refusal) {
  const reasons = refusal.lacks.map((right) => say("till.right." + right, { Percent: figure(refusal.amount) }));
  const pricedLines = e.kind === "delivery" ? [] : e.line_items;
  return h("div", { class: "act" },
    h("p", {}, h("b", {}, say("till.approval.lacks", { Name: e.who, Rights: reasons.join(" · ") }))),
    h("p", {}, [say("till.kind." + e.kind), e.customer_name ?? e.customer_id, e.note].filter(Boolean).join(" · ")),
    pricedLines.length > 0 && sums(pricedLines.map((l) => [lineLabel(l), l.total])),
    e.kind !== "no_sale" && moneyOf(e));
}

// askApproval reports whether an owner has approved the act.
export async function askApproval(approval, refusal) {
  const owners = (await readStaff()).filter((user) => user.owner);
  if (!owners.length) {
    throw new Error(say("till.approval.nobody"));
  }
  await quiet();
  const isApproved = askPIN({
    id: "approval", title: say("till.approval.title"), ok: say("till.approval.do"), users: owners,
    fault: refusal.code === "needs_approval" ? null : refusal,
    use: (name, pin) => approval.grant(name, pin),
  });
  const dialog = byId("approval");
  dialog.querySelector("h2").after(actToApprove(approval.entry, refusal));
  dialog.scrollTop = 0;
  return Boolean(await isApproved);
}

package console

import (
	"slices"
	"strings"

	"comanda/store"
)

// partyOf is the shop's word for the target of a ticket type, or for a target: "gateway", "warehouse" or "other".
func partyOf(name string) string {
	switch {
	case store.IsRefund(name), store.Family(name) == store.LedgerRefund:
		return "gateway"
	case slices.Contains([]string{store.TicketInventorySync, store.TicketInventoryRelease, store.LedgerInventory, store.LedgerRelease}, name):
		return "warehouse"
	}
	return "other"
}

// party names it within a sentence: "the gateway (stripe)".
func (l *language) party(name string) string {
	kind := partyOf(name)
	text := l.say("party."+kind, "Name", name)
	if _, gateway, several := strings.Cut(name, "."); several && kind == "gateway" {
		text += " (" + gateway + ")"
	}
	return text
}

// knownReasons map phrases of a ticket's detail to the shop's words; the first match counts. Doubts come before
// refusals, which a doubtful ticket may quote. They only choose a sentence: no act depends on them.
var knownReasons = []struct {
	word    string
	phrases []string // folded, with spaces for _ and -
}{
	{"twice", []string{"went out twice"}},
	{"after_all", []string{"it happened after all"}},
	{"overtaken", []string{"gone out before this one"}},
	{"not_happened", []string{"it did not happen:"}},
	{"undone", []string{"and undid that"}},
	{"limit", []string{"exceed the refund limit"}},
	{"outside", []string{"returned outside comanda", "more than is left of its order"}},
	{"restored", []string{"restored or copied"}},
	{"restore_list", []string{"this file was restored, and the gateway does not know"}},
	{"already", []string{"already refunded", "already been refunded", "done before", "fully refunded"}},
	{"slow", []string{"still pending at the target"}},
	{"declined", []string{"has declined the refund"}},
	{"unknown", []string{"whether it happened", "may have been carried out", "look there"}},
	{"garbled", []string{"has not been understood for an hour"}},
	{"stock", []string{"out of stock", "sold out", "insufficient stock", "not enough stock", "agotado", "sin existencia"}},
	{"funds", []string{"insufficient funds", "balance insufficient", "insufficient balance", "saldo insuficiente", "fondos insuficientes"}},
	{"card", []string{"card closed", "account closed", "expired card", "card expired", "canceled card", "stolen card", "tarjeta cancelada"}},
	{"disputed", []string{"dispute", "chargeback", "contracargo"}},
	{"too_old", []string{"too old", "time limit exceeded", "period expired"}},
	{"amount", []string{"amount too large", "amount exceed", "invalid amount"}},
	{"not_found", []string{"not found", "no such", "resource missing", "unknown sku", "does not know the payment"}},
	{"denied", []string{"unauthorized", "forbidden"}},
	{"failed", []string{"has failed"}},
	{"refused", []string{"rejected", "declined", "refuses this one", "unprocessable", "bad request", "conflict", "payment required"}},
}

// reason says in the shop's words why a ticket is stuck: "The warehouse says that it is out of stock".
func (l *language) reason(effectType, detail string, stopped bool) string {
	word := reasonWord(detail, stopped)
	if stopped && strings.Contains(detail, perhapsAllBack) {
		word = "perhaps_all_back"
	}
	return capitalized(l.say("reason."+word, "Party", l.party(effectType)))
}

// perhapsAllBack is the gate's reason for a line that is stopped on a doubt, of which "refunded" would say too much.
const perhapsAllBack = "all the money of this order may have gone back, and not all of it by comanda"

func reasonWord(detail string, stopped bool) string {
	if stopped {
		return "stopped"
	}
	text := store.Fold(strings.NewReplacer("_", " ", "-", " ").Replace(detail))
	for _, r := range knownReasons {
		if slices.ContainsFunc(r.phrases, func(p string) bool { return strings.Contains(text, p) }) {
			return r.word
		}
	}
	return "other"
}

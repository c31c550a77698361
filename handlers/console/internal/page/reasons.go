package page

import (
	"cmp"
	"slices"
	"strings"

	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// PartyOf is the shop's word for the target of a ticket type, or for a target: "gateway", "warehouse" or "other".
func PartyOf(name string) string {
	switch {
	case outbox.IsRefund(name), outbox.Family(name) == outbox.LedgerRefund:
		return "gateway"
	case slices.Contains([]string{outbox.TicketInventorySync, outbox.TicketInventoryRelease, outbox.LedgerInventory, outbox.LedgerRelease}, name):
		return "warehouse"
	}
	return "other"
}

// Party names it within a sentence: "the gateway (stripe)".
func (l *Language) Party(name string) string {
	if name == outbox.Record {
		return l.Say("party.shop")
	}
	kind := PartyOf(name)
	text := l.Say("party."+kind, "Name", Visible(name))
	if _, gateway, several := strings.Cut(name, "."); several && kind == "gateway" {
		text += " (" + Visible(gateway) + ")"
	}
	return text
}

// Reason says in the shop's words why a ticket is stuck: "The warehouse says that it is out of stock".
func (l *Language) Reason(effectType string, why outbox.Reason, stopped bool) string {
	word := ReasonWord(why, stopped)
	// Of a line that is stopped on a doubt, "refunded" would say too much.
	if stopped && why.Cause.Args.Get("ground") == string(book.ForPerhapsAllBack) {
		word = "perhaps_all_back"
	}
	if outbox.IsOwnEffect(effectType) {
		word = cmp.Or(ownEffectsWords[word], word)
	}
	return Capitalized(l.Say("reason."+word, "Party", l.Party(effectType)))
}

// ownEffectsWords replace the sentences that take an answer to be about a payment or an article. The page quotes the answer.
var ownEffectsWords = map[string]string{"not_found": "not_known", "declined": "refused", "stock": "refused", "funds": "refused", "card": "refused",
	"disputed": "refused", "amount": "refused", "declined_funds": "refused"}

// ReasonWord chooses the sentence for a stuck ticket. A doubt comes before a refusal, which a doubtful ticket may quote.
func ReasonWord(why outbox.Reason, stopped bool) string {
	code, args := why.Cause.Code, why.Cause.Args.All()
	switch {
	case stopped:
		return "stopped"
	case code == outbox.CausePerhapsTwice, code == outbox.CausePaidBothWays:
		return "twice"
	case args[outbox.ArgTooLate] != "":
		return "after_all"
	case args[outbox.ArgOvertaken] != "":
		return "overtaken"
	case code == outbox.CauseDidNotHappen:
		return "not_happened"
	case code == outbox.CauseDiscardUndone:
		return "undone"
	case code == outbox.CauseBlocked:
		return "blocked"
	case code == outbox.CauseRetriesSpent:
		return "retries_spent"
	case code == outbox.CauseEffectFailed && args["kind"] == "unknown_type":
		return "unknown_type"
	case code == outbox.CauseUntaken, code == outbox.CauseNoRun:
		return "untaken"
	case code == outbox.CauseOverLimit:
		return "limit"
	case code == outbox.CauseNoGateway:
		return "no_gateway"
	case args["topic"] == string(book.AskInstead), args["topic"] == string(book.AskUncovered):
		return "outside"
	case code == outbox.CauseDiffers:
		return "differs"
	case code == outbox.CauseAfterRepair, code == outbox.CauseRowLost:
		return "repaired"
	case code == outbox.CauseOfInterim, code == outbox.CauseUndated:
		return "may_repeat"
	case args[outbox.ArgPromoted] != "" && code == outbox.CauseAwaitsCatchUp:
		return "failover_list"
	case args[outbox.ArgPromoted] != "":
		return "failed_over"
	case code == outbox.CausePerhapsSent, code == outbox.CausePartAfterGap, args[outbox.ArgPerhapsSent] != "":
		return "restored"
	case code == outbox.CauseAwaitsCatchUp:
		return "restore_list"
	case args["topic"] != "":
		return "held"
	}
	return wordOfAnswer(code, answerIn(why))
}

// answerIn is the target's own words, or "" if the ticket is stuck for another cause.
func answerIn(why outbox.Reason) string {
	if answers := why.Cause.Answers(); len(answers) > 0 {
		return strings.Join(answers, "; ")
	}
	quoting := []outbox.CauseCode{outbox.CauseOther, outbox.CauseUnknown, outbox.CauseStillPending, outbox.CauseNoPlace, outbox.CauseRefusedAlone, outbox.CauseFailed, outbox.CauseFailedLater}
	if why.OnlyInDetail() && slices.Contains(quoting, why.Cause.Code) { // an older release kept them only within its sentence
		return why.Detail
	}
	return ""
}

// wordOfAnswer is ReasonWord for a ticket that is stuck by what its target has said.
func wordOfAnswer(code outbox.CauseCode, answer string) string {
	said := phraseIn(answer)
	switch {
	case code == outbox.CauseMadeBefore, said == "already":
		return "already"
	case code == outbox.CauseStillPending:
		return "slow"
	case said == "declined", said == "declined_funds":
		return said
	case code == outbox.CauseUnknown:
		return "unknown"
	case code == outbox.CauseGarbledList:
		return "garbled"
	case code == outbox.CauseNoPlace:
		return "not_found"
	case said != "" && said != "refused":
		return said
	case code == outbox.CauseFailed, code == outbox.CauseFailedLater:
		return "failed"
	case code == outbox.CauseRefusedAlone, said == "refused":
		return "refused"
	}
	return "other"
}

// vendorsPhrases map the words of targets' answers to the shop's, since vendors share no codes. The first match counts.
// They only choose a sentence and the order of its buttons.
var vendorsPhrases = []struct {
	word    string
	phrases []string // folded, with spaces for _ and -
}{
	{"already", []string{"already refunded", "already been refunded", "done before", "fully refunded"}},
	{"declined_funds", []string{"has declined the refund: insufficient funds"}},
	{"declined", []string{"has declined the refund"}},
	{"stock", []string{"out of stock", "sold out", "insufficient stock", "not enough stock", "agotado", "sin existencia"}},
	{"funds", []string{"insufficient funds", "balance insufficient", "insufficient balance", "saldo insuficiente", "fondos insuficientes"}},
	{"card", []string{"card closed", "account closed", "expired card", "card expired", "canceled card", "stolen card", "tarjeta cancelada"}},
	{"disputed", []string{"dispute", "chargeback", "contracargo"}},
	{"too_old", []string{"too old", "time limit exceeded", "period expired"}},
	{"amount", []string{"amount too large", "amount exceed", "invalid amount"}},
	{"not_found", []string{"not found", "no such", "resource missing", "unknown sku"}},
	{"denied", []string{"unauthorized", "forbidden"}},
	{"failed", []string{"has failed"}},
	{"refused", []string{"rejected", "declined", "unprocessable", "bad request", "conflict", "payment required"}},
}

// phraseIn returns the shop's word for an answer, or "".
func phraseIn(answer string) string {
	text := shop.Fold(strings.NewReplacer("_", " ", "-", " ").Replace(answer))
	for _, known := range vendorsPhrases {
		if slices.ContainsFunc(known.phrases, func(p string) bool { return strings.Contains(text, p) }) {
			return known.word
		}
	}
	return ""
}

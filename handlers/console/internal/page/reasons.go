package page

import (
	"cmp"
	"slices"
	"strings"

	"comanda/schema/book"
	"comanda/store"
)

// PartyOf is the shop's word for the target of a ticket type, or for a target: "gateway", "warehouse" or "other".
func PartyOf(name string) string {
	switch {
	case store.IsRefund(name), store.Family(name) == store.LedgerRefund:
		return "gateway"
	case slices.Contains([]string{store.TicketInventorySync, store.TicketInventoryRelease, store.LedgerInventory, store.LedgerRelease}, name):
		return "warehouse"
	}
	return "other"
}

// Party names it within a sentence: "the gateway (stripe)".
func (l *Language) Party(name string) string {
	if name == store.TicketRecord {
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
func (l *Language) Reason(effectType string, why store.Why, stopped bool) string {
	word := ReasonWord(why, stopped)
	// Of a line that is stopped on a doubt, "refunded" would say too much.
	if stopped && why.Cause.Args.Get("ground") == string(book.ForPerhapsAllBack) {
		word = "perhaps_all_back"
	}
	if store.IsOwnEffect(effectType) {
		word = cmp.Or(ownEffectsWords[word], word)
	}
	return Capitalized(l.Say("reason."+word, "Party", l.Party(effectType)))
}

// ownEffectsWords replace the sentences that take an answer to be about a payment or an article. The page quotes the answer.
var ownEffectsWords = map[string]string{"not_found": "not_known", "declined": "refused", "stock": "refused", "funds": "refused", "card": "refused",
	"disputed": "refused", "amount": "refused", "declined_funds": "refused"}

// ReasonWord chooses the sentence for a stuck ticket. A doubt comes before a refusal, which a doubtful ticket may quote.
func ReasonWord(why store.Why, stopped bool) string {
	code, args := why.Cause.Code, why.Cause.Args.All()
	switch {
	case stopped:
		return "stopped"
	case code == store.CausePerhapsTwice, code == store.CausePaidBothWays:
		return "twice"
	case args[store.ArgTooLate] != "":
		return "after_all"
	case args[store.ArgOvertaken] != "":
		return "overtaken"
	case code == store.CauseDidNotHappen:
		return "not_happened"
	case code == store.CauseDiscardUndone:
		return "undone"
	case code == store.CauseRetriesSpent:
		return "retries_spent"
	case code == store.CauseEffectFailed && args["kind"] == "unknown_type":
		return "unknown_type"
	case code == store.CauseUntaken, code == store.CauseNoRun:
		return "untaken"
	case code == store.CauseOverLimit:
		return "limit"
	case code == store.CauseNoGateway:
		return "no_gateway"
	case args["topic"] == string(book.AskInstead), args["topic"] == string(book.AskUncovered):
		return "outside"
	case code == store.CauseDiffers:
		return "differs"
	case code == store.CauseAfterRepair, code == store.CauseRowLost:
		return "repaired"
	case code == store.CauseOfInterim, code == store.CauseUndated:
		return "may_repeat"
	case args[store.ArgPromoted] != "" && code == store.CauseAwaitsCatchUp:
		return "failover_list"
	case args[store.ArgPromoted] != "":
		return "failed_over"
	case code == store.CausePerhapsSent, code == store.CausePartAfterGap, args[store.ArgPerhapsSent] != "":
		return "restored"
	case code == store.CauseAwaitsCatchUp:
		return "restore_list"
	case args["topic"] != "":
		return "held"
	}
	return wordOfAnswer(code, answerIn(why))
}

// answerIn is the target's own words, or "" if the ticket is stuck for another cause.
func answerIn(why store.Why) string {
	if answers := why.Cause.Answers(); len(answers) > 0 {
		return strings.Join(answers, "; ")
	}
	quoting := []store.CauseCode{store.CauseOther, store.CauseUnknown, store.CauseStillPending, store.CauseNoPlace, store.CauseRefusedAlone, store.CauseFailed, store.CauseFailedLater}
	if why.OnlyInWords() && slices.Contains(quoting, why.Cause.Code) { // an older release kept them only within its sentence
		return why.Detail
	}
	return ""
}

// wordOfAnswer is ReasonWord for a ticket that is stuck by what its target has said.
func wordOfAnswer(code store.CauseCode, answer string) string {
	said := phraseIn(answer)
	switch {
	case code == store.CauseMadeBefore, said == "already":
		return "already"
	case code == store.CauseStillPending:
		return "slow"
	case said == "declined", said == "declined_funds":
		return said
	case code == store.CauseUnknown:
		return "unknown"
	case code == store.CauseGarbledList:
		return "garbled"
	case code == store.CauseNoPlace:
		return "not_found"
	case said != "" && said != "refused":
		return said
	case code == store.CauseFailed, code == store.CauseFailedLater:
		return "failed"
	case code == store.CauseRefusedAlone, said == "refused":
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
	text := store.Fold(strings.NewReplacer("_", " ", "-", " ").Replace(answer))
	for _, known := range vendorsPhrases {
		if slices.ContainsFunc(known.phrases, func(p string) bool { return strings.Contains(text, p) }) {
			return known.word
		}
	}
	return ""
}

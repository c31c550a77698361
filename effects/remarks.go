package effects

import "comanda/store/outbox"

// A remark is words of comanda's that stand before or after a target's answer, with a cause from which a page words them.

// before puts a remark before a sentence.
func before(remark, sentence outbox.Reason) outbox.Reason {
	remark.Detail += sentence.Detail
	return remark.Quoting(sentence)
}

// after puts remarks after a sentence.
func after(sentence outbox.Reason, remarks ...outbox.Reason) outbox.Reason {
	for _, remark := range remarks {
		remark.Detail = sentence.Detail + remark.Detail
		sentence = remark.Quoting(sentence)
	}
	return sentence
}

var (
	remarkReplayed  = outbox.NewReason(" (replayed)", outbox.CauseAnswered, "kind", "replayed")
	remarkKeyReused = outbox.NewReason("the service knows this key with another request: look there whose it is. It answered ", outbox.CauseAnswered, "kind", "key_reused")
	remarkAcceptAny = outbox.NewReason(`: if the service itself answers so, give it accept = "any"`, outbox.CauseAnswered, "kind", "accept_any")
	remarkNoCentre  = outbox.NewReason(": this is no answer of a centre, so check its url", outbox.CauseAnswered, "kind", "no_centre")
	remarkOfList    = outbox.NewReason("it was answered ", outbox.CauseAnswered, "kind", "of_list")
	remarkAskFailed = outbox.NewReason("nothing was sent, since ask failed: ", outbox.CauseAnswered, "kind", "ask_failed")
	remarkOfLookup  = outbox.NewReason("the lookup answered ", outbox.CauseLookup, "kind", "answered")

	remarkUnpaid = outbox.NewReason(". The run would go on as if it were paid: ask the service and resolve it. To judge such responses yourself, give the step a fail-when",
		outbox.CauseAnswered, "kind", "unpaid")

	remarkResultTooLarge   = outbox.NewReason("; the step's result is missing, since it is larger than 64 KiB", outbox.CauseAnswered, "kind", "result_too_large")
	remarkResultUnreadable = outbox.NewReason("; the step's result is missing, since the body can't be read as JSON", outbox.CauseAnswered, "kind", "result_unreadable")
	remarkResultCredential = outbox.NewReason("; the step's result is missing, since it contains the effect's token, its secret or a key from its URL", outbox.CauseAnswered, "kind", "result_credential")
)

func remarkResultFailed(text string) outbox.Reason {
	return outbox.NewReason("; the step's result is missing: "+text, outbox.CauseAnswered, "kind", "result_failed", "text", text)
}

// but is the remark that names the part of a body which keeps it from being a success.
func (s statement) but() outbox.Reason {
	if s.isContradicted() {
		return outbox.NewReason(", but it contradicts itself: "+s.because.text+", and "+s.contrary.text, outbox.CauseAnswered, "kind", "contradiction",
			"member", s.because.member, "answer", s.because.word, "other", s.contrary.member, "text", s.contrary.word)
	}
	return outbox.NewReason(", but "+s.because.text, outbox.CauseAnswered, "kind", "state", "member", s.because.member, "answer", s.because.word)
}

func remarkWord(word string) outbox.Reason {
	return outbox.NewReason(", but it says "+word, outbox.CauseAnswered, "kind", "word", "answer", word)
}

func remarkBeginning(text string) outbox.Reason {
	return outbox.NewReason("; the answer begins: "+text, outbox.CauseAnswered, "kind", "begins", "text", text)
}

func remarkOtherAmount(amount string) outbox.Reason {
	sentence := ", but for the amount " + amount + ": look at the service whether that effect is this ticket's"
	return outbox.NewReason(sentence, outbox.CauseAnswered, "kind", "other_amount", "amount", amount)
}

func (t *Target) strangeWord(s statement) outbox.Reason {
	advice := t.ifSuccess()
	setting := t.setting("success-words")
	sentence := ", an unknown word: ask the service and resolve it" + advice.Detail
	if s.ownEffect && s.because.isUnknownWord() {
		sentence += `; if the effect moves no money, unknown-states = "done" there accepts every unknown word`
		return outbox.NewReason(sentence, outbox.CauseAnswered, "kind", "unknown_state", "setting", setting)
	}
	return outbox.NewReason(sentence, outbox.CauseAnswered, "kind", "strange_word", "setting", setting)
}

func (t *Target) ifSuccess() outbox.Reason {
	setting := t.setting("success-words")
	return outbox.NewReason("; if the word means success, add it to "+setting, outbox.CauseAnswered, "kind", "if_success", "setting", setting)
}

func (t *Target) remarkNestedFailure(path string) outbox.Reason {
	words, setting := t.setting("success-words"), ""
	sentence := " (at " + path + "). That may mean that it has failed: ask the service and resolve it. " +
		"If the word means success, add it to " + words
	if t.isOwnEffect() { // the settings of the shop's targets are named as flags, and answer has none
		setting = t.setting("answer")
		sentence += ". To judge such responses yourself, set " + setting
	}
	return outbox.NewReason(sentence, outbox.CauseAnswered, "kind", "nested_failure", "path", path, "words", words, "setting", setting)
}

func (t *Target) remarkOnlyAccepted() outbox.Reason {
	lookup, setting := t.setting("lookup-url"), t.setting("on-202")
	sentence := ". The service may not have finished, and other steps depend on this one: ask the service and resolve it. " +
		"To have comanda ask, set " + lookup + `. If such a response is enough, give "done" to ` + setting
	return outbox.NewReason(sentence, outbox.CauseAnswered, "kind", "only_accepted", "lookup", lookup, "setting", setting)
}

func (t *Target) remarkRefusal() outbox.Reason {
	setting := t.setting("accept")
	sentence := `. That is a refusal. If every 2xx of this service is a delivery, give "any" to ` + setting
	return outbox.NewReason(sentence, outbox.CauseAnswered, "kind", "refusal", "setting", setting)
}

func (t *Target) askOrAccept() outbox.Reason {
	setting := t.setting("accept")
	sentence := `: ask the service and resolve it; if it means success, give "any" to ` + setting
	return outbox.NewReason(sentence, outbox.CauseAnswered, "kind", "ask_or_accept", "setting", setting)
}

package effects

import "comanda/store"

// A remark is words of comanda's that stand before or after a target's answer, with a cause from which a page words them.

// before puts a remark before a sentence.
func before(remark, sentence store.Why) store.Why {
	remark.Detail += sentence.Detail
	return remark.Quoting(sentence)
}

// after puts remarks after a sentence.
func after(sentence store.Why, remarks ...store.Why) store.Why {
	for _, remark := range remarks {
		remark.Detail = sentence.Detail + remark.Detail
		sentence = remark.Quoting(sentence)
	}
	return sentence
}

var (
	remarkReplayed  = store.NewWhy(" (replayed)", store.CauseAnswered, "kind", "replayed")
	remarkKeyReused = store.NewWhy("the target knows this key with another request: look there whose it is. It answered ", store.CauseAnswered, "kind", "key_reused")
	remarkAcceptAny = store.NewWhy(`: if the target itself answers so, give it accept = "any"`, store.CauseAnswered, "kind", "accept_any")
	remarkNoCentre  = store.NewWhy(": this is no answer of a centre, so check its url", store.CauseAnswered, "kind", "no_centre")
	remarkOfList    = store.NewWhy("it was answered ", store.CauseAnswered, "kind", "of_list")
	remarkAskFailed = store.NewWhy("nothing was sent, since ask failed: ", store.CauseAnswered, "kind", "ask_failed")
	remarkOfLookup  = store.NewWhy("the lookup answered ", store.CauseLookup, "kind", "answered")

	remarkResultTooLarge   = store.NewWhy("; the step's result is missing, since it is larger than 64 KiB", store.CauseAnswered, "kind", "result_too_large")
	remarkResultUnreadable = store.NewWhy("; the step's result is missing, since the body can't be read as JSON", store.CauseAnswered, "kind", "result_unreadable")
	remarkResultCredential = store.NewWhy("; the step's result is missing, since it contains the effect's token, its secret or a key from its URL", store.CauseAnswered, "kind", "result_credential")
)

func remarkResultFailed(text string) store.Why {
	return store.NewWhy("; the step's result is missing: "+text, store.CauseAnswered, "kind", "result_failed", "text", text)
}

// but is the remark that names the part of a body which keeps it from being a success.
func (s statement) but() store.Why {
	if s.isContradicted() {
		return store.NewWhy(", but it contradicts itself: "+s.because.text+", and "+s.contrary.text, store.CauseAnswered, "kind", "contradiction",
			"member", s.because.member, "answer", s.because.word, "other", s.contrary.member, "text", s.contrary.word)
	}
	return store.NewWhy(", but "+s.because.text, store.CauseAnswered, "kind", "state", "member", s.because.member, "answer", s.because.word)
}

func remarkBeginning(text string) store.Why {
	return store.NewWhy("; the answer begins: "+text, store.CauseAnswered, "kind", "begins", "text", text)
}

func remarkOtherAmount(amount string) store.Why {
	sentence := ", but for the amount " + amount + ": look at the target whether that effect is this ticket's"
	return store.NewWhy(sentence, store.CauseAnswered, "kind", "other_amount", "amount", amount)
}

func (t *Target) strangeWord(s statement) store.Why {
	advice := t.ifSuccess()
	setting := t.setting("success-words")
	sentence := ", an unknown word: ask the target and resolve it" + advice.Detail
	if s.ownEffect && s.because.isUnknownWord() {
		sentence += `; if the effect moves no money, unknown-states = "done" there accepts every unknown word`
		return store.NewWhy(sentence, store.CauseAnswered, "kind", "unknown_state", "setting", setting)
	}
	return store.NewWhy(sentence, store.CauseAnswered, "kind", "strange_word", "setting", setting)
}

func (t *Target) ifSuccess() store.Why {
	setting := t.setting("success-words")
	return store.NewWhy("; if the word means success, add it to "+setting, store.CauseAnswered, "kind", "if_success", "setting", setting)
}

func (t *Target) remarkNestedFailure(path string) store.Why {
	words, setting := t.setting("success-words"), ""
	sentence := " (at " + path + "). That may mean that it has failed: ask the service and resolve it. " +
		"If the word means success, add it to " + words
	if t.isOwnEffect() { // the settings of the shop's targets are named as flags, and answer has none
		setting = t.setting("answer")
		sentence += ". To judge such responses yourself, set " + setting
	}
	return store.NewWhy(sentence, store.CauseAnswered, "kind", "nested_failure", "path", path, "words", words, "setting", setting)
}

func (t *Target) remarkOnlyAccepted() store.Why {
	lookup, setting := t.setting("lookup-url"), t.setting("on-202")
	sentence := ". The service may not have finished, and other steps depend on this one: ask the service and resolve it. " +
		"To have comanda ask, set " + lookup + `. If such a response is enough, give "done" to ` + setting
	return store.NewWhy(sentence, store.CauseAnswered, "kind", "only_accepted", "lookup", lookup, "setting", setting)
}

func (t *Target) askOrAccept() store.Why {
	setting := t.setting("accept")
	sentence := `: ask the target and resolve it; if it means success, give "any" to ` + setting
	return store.NewWhy(sentence, store.CauseAnswered, "kind", "ask_or_accept", "setting", setting)
}

package outbox

import (
	"slices"
	"strings"
)

// A sentence often quotes another, as in "gave up after 12 answers; last: sent to pay.example: no answer in time". Its cause
// then holds the other's code and arguments among its own, each with "last." before its name.
const (
	lastPrefix = "last."
	argCode    = "cause"
)

// Quoting returns w with the cause of a sentence that it quotes. One without a cause counts as a target's own words.
func (w Reason) Quoting(last Reason) Reason {
	if last.Detail == "" {
		return w
	}
	quoted := last.orAnswer().Cause
	all := w.Cause.Args.All()
	all[lastPrefix+argCode] = string(quoted.Code)
	for name, value := range quoted.Args.All() {
		all[lastPrefix+name] = value
	}
	w.Cause.Args = argsOf(all)
	return w
}

func (w Reason) orAnswer() Reason {
	hasCause := w.Cause.Code != "" && !w.OnlyInWords()
	if hasCause || w.Detail == "" {
		return w
	}
	return NewReason(w.Detail, CauseAnswered, "answer", w.Detail)
}

// Last is the cause that Quoting has added, or the zero value.
func (c Cause) Last() Cause {
	quoted := map[string]string{}
	for name, value := range c.Args.All() {
		if inner, isQuoted := strings.CutPrefix(name, lastPrefix); isQuoted {
			quoted[inner] = value
		}
	}
	code := CauseCode(quoted[argCode])
	delete(quoted, argCode)
	return Cause{Code: code, Args: argsOf(quoted)}
}

// Answers returns the words of a target or an effect within a cause, the outermost first.
func (c Cause) Answers() (all []string) {
	for ; c.Code != ""; c = c.Last() {
		if answer := c.Args.Get("answer"); answer != "" {
			all = append(all, answer)
		}
	}
	return all
}

// Hiding returns the arguments after hide has taken secrets out of each. Codes and kinds stay, since a private word may
// happen to be one.
func (a Args) Hiding(hide func(string) string) Args {
	if a == "" {
		return ""
	}
	all := a.All()
	for name, value := range all {
		own := name[strings.LastIndex(name, ".")+1:]
		if own != argCode && own != "kind" {
			all[name] = hide(value)
		}
	}
	return argsOf(all)
}

// neededArgs has, for each cause whose sentence varies, the arguments of which a complete one has at least one.
var neededArgs = map[CauseCode][]string{
	CauseAfterTicket:   {"ticket"},
	CauseCrashes:       {"times"},
	CauseWriteRefused:  {"error"},
	CauseNotAdmitted:   {"error"},
	CauseKeyTaken:      {"key"},
	CauseImpossible:    {"rule"},
	CauseDiscarded:     {"reason"},
	CauseGivenUp:       {"reason"},
	CauseDidNotHappen:  {"reason"},
	CauseFailedLater:   {"reason", "answer"},
	CauseQuestion:      {"currency"},
	CauseUnreadable:    {"error"},
	CauseBadAmount:     {"currency"},
	CauseOtherPayment:  {"order"},
	CauseGoodsStopped:  {"ground"},
	CauseShopRestocked: {"by"},
	CauseOverLimit:     {"limit"},
	CauseRetriesSpent:  {"times"},
	CauseStillPending:  {"after"},
	CauseUnknown:       {"kind"},
	CauseNoPlace:       {"kind"},
	CauseMadeBefore:    {lastPrefix + argCode},
	CauseGarbledList:   {lastPrefix + argCode},
	CauseRefusedAlone:  {lastPrefix + argCode},
	CauseFailed:        {lastPrefix + argCode},
}

// OnlyInWords reports whether the sentence tells what its cause does not. That is so if another program has written it, or
// a release before schema step 53, which kept the arguments nowhere else.
func (w Reason) OnlyInWords() bool {
	if w.Cause.Code == "" || w.Cause.Code == CauseOther {
		return true
	}
	needed, varies := neededArgs[w.Cause.Code]
	if !varies {
		return false
	}
	args := w.Cause.Args.All()
	return !slices.ContainsFunc(needed, func(name string) bool { return args[name] != "" })
}

// Why is the ticket's detail with its cause.
func (t Ticket) Why() Reason { return Reason{t.Detail, t.Cause} }

// Caused is the sentence that w's cause stands for, or "" if it has no cause.
func Caused(w Reason) string {
	if w.Cause.Code == "" {
		return ""
	}
	return w.Detail
}

// UnlessRewritten drops a cause that stands for another sentence than w's. Another program's client may wrap ours and rewrite
// a detail, perhaps to take a secret out. The cause would keep the old words, and pages would show those.
func UnlessRewritten(w Reason, caused string) Reason {
	if caused != "" && caused != w.Detail {
		return Reason{Detail: w.Detail}
	}
	return w
}

// Hiding returns w after hide has taken secrets out of its detail and its cause.
func (w Reason) Hiding(hide func(string) string) Reason {
	w.Detail = hide(w.Detail)
	w.Cause.Args = w.Cause.Args.Hiding(hide)
	return w
}

func (r Reply) said() Reason { return UnlessRewritten(Reason{r.Detail, r.Cause}, r.caused) }

// Why is the reply's detail with its cause.
func (r Reply) Why() Reason { return r.said().orAnswer() }

// Saying returns the reply with another detail and cause.
func (r Reply) Saying(why Reason) Reply {
	r.Detail = why.Detail
	r.Cause = why.Cause
	r.caused = Caused(why)
	return r
}

// Hiding returns the reply after hide has taken secrets out of its detail and its cause.
func (r Reply) Hiding(hide func(string) string) Reply { return r.Saying(r.said().Hiding(hide)) }

func (f Finding) said() Reason { return UnlessRewritten(Reason{f.Detail, f.Cause}, f.caused) }

// Why is the finding's detail with its cause.
func (f Finding) Why() Reason { return f.said().orAnswer() }

// Saying returns the finding with another detail and cause.
func (f Finding) Saying(why Reason) Finding {
	f.Detail = why.Detail
	f.Cause = why.Cause
	f.caused = Caused(why)
	return f
}

// Hiding returns the finding after hide has taken secrets out of its detail and its cause.
func (f Finding) Hiding(hide func(string) string) Finding { return f.Saying(f.said().Hiding(hide)) }

package outbox

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
)

// A ticket's detail is an English sentence for people and for audit trails. Beside it stands its cause, and only the cause
// is read: by rules, and by pages that say it in another language. Every statement that writes one writes the other.

// Reason is a ticket's detail with its cause.
type Reason struct {
	Detail string
	Cause  Cause
}

// NewReason is a sentence with the code of its cause. args are names and values in turn.
func NewReason(detail string, code CauseCode, args ...string) Reason {
	return Reason{Detail: detail, Cause: NewCause(code, args...)}
}

// NewCause is the cause of NewReason alone.
func NewCause(code CauseCode, args ...string) Cause { return Cause{Code: code, Args: NewArgs(args...)} }

// Plainly is a sentence of which no cause is known.
func Plainly(detail string) Reason { return Reason{Detail: detail}.orOther() }

func (r Reason) orOther() Reason {
	if r.Cause.Code == "" && r.Detail != "" {
		r.Cause.Code = CauseOther
	}
	return r
}

// after returns a statement's first arguments, followed by the values of the columns detail, cause and cause_args.
func (r Reason) after(first ...any) []any {
	r = r.orOther()
	return append(first, r.Detail, string(r.Cause.Code), string(r.Cause.Args))
}

// clearReason clears those columns.
const clearReason = `detail = '', cause = '', cause_args = ''`

// Cause is why a ticket waits, or has ended as it has. The zero value means that there is nothing to say.
type Cause struct {
	Code CauseCode
	Args Args
}

// Args are named texts. They are kept as a JSON object, or as "" if there are none, so that a Ticket stays comparable.
type Args string

// NewArgs takes names and values in turn, and leaves empty values out.
func NewArgs(namesAndValues ...string) Args {
	all := map[string]string{}
	for i := 0; i+1 < len(namesAndValues); i += 2 {
		all[namesAndValues[i]] = namesAndValues[i+1]
	}
	return argsOf(all)
}

func argsOf(all map[string]string) Args {
	maps.DeleteFunc(all, func(_, value string) bool { return value == "" })
	if len(all) == 0 {
		return ""
	}
	text, _ := json.Marshal(all) // strings always can be
	return Args(text)
}

// All returns the arguments by name. It is never nil.
func (a Args) All() map[string]string {
	all := map[string]string{}
	if a != "" {
		_ = json.Unmarshal([]byte(a), &all) // a damaged row still has its sentence
	}
	return all
}

// Get returns one argument, or "".
func (a Args) Get(name string) string { return a.All()[name] }

// RedactArgs takes secret paths out, since a target's answer may repeat its address.
func RedactArgs(effect, address string, a Args) Args {
	return a.Hiding(func(text string) string { return Redact(effect, address, text) })
}

// With returns the arguments with one more.
func (a Args) With(name, value string) Args {
	all := a.All()
	all[name] = value
	return argsOf(all)
}

// Three warnings can be put before any detail. They leave its cause as it is, and add one of these arguments as "yes".
const (
	ArgPerhapsSent = "perhaps_sent" // the original of a restored file may have sent it
	ArgOvertaken   = "overtaken"    // a later ticket may have gone out before it
	ArgTooLate     = "too_late"     // it happened after it had ended otherwise
)

// addWarning sets the cause of a row that gets a warning. The name of the argument and endWarning follow it. Arguments that
// are no JSON object are dropped, or one damaged row would fail a restore.
const (
	causeOrOther = `cause = CASE cause WHEN '' THEN 'other' ELSE cause END`
	argsOrNone   = `CASE WHEN substr(cause_args, 1, 1) = '{' AND json_valid(cause_args) THEN cause_args ELSE '{}' END`
	addWarning   = causeOrOther + `, cause_args = json_set(` + argsOrNone + `, '$.`
	endWarning   = `', 'yes')`
)

// CauseCode names a cause. The codes are stored, so none is ever changed. Each is listed with its arguments. An argument may be
// missing: a row from before schema step 53 has few, and one of a forgotten customer none. The argument kind chooses among
// the sentences of one cause, and is as lasting as a code. The console has a text for each, which TestEveryCauseHasItsTexts holds.
type CauseCode string

// CauseOther is the cause of a sentence that came without one.
const CauseOther CauseCode = "other"

// The causes that the outbox finds by itself.
const (
	CauseAfterTicket  CauseCode = "after_ticket"  // ticket: the id of the one that it waits for
	CauseCrashes      CauseCode = "crashes"       // times
	CauseWriteRefused CauseCode = "write_refused" // error
	CauseNotAdmitted  CauseCode = "not_admitted"  // error; the function park_unadmitted of a server writes it
	CauseKeyTaken     CauseCode = "key_taken"     // key: the usual key of this refund, which another effect has
	CauseImpossible   CauseCode = "impossible"    // status: what the row said, in SQL's quotes; rule: the constraint that it broke
	CauseRowLost      CauseCode = "row_lost"      // a repair has made it again from the indexes, or does not know its turn
	CauseDiffers      CauseCode = "differs"       // from the file that a restore replaced; kind: discarded, dead, by_hand, done, sent, decision with outcome, or movement with amount, currency and more
)

// The causes that a person's act, or a gateway's late news, gives a ticket.
const (
	CauseDiscarded     CauseCode = "discarded"      // reason
	CauseGivenUp       CauseCode = "given_up"       // reason; it was discarded while a send was in doubt
	CauseDidNotHappen  CauseCode = "did_not_happen" // reason
	CauseDiscardUndone CauseCode = "discard_undone"
	CauseFailedLater   CauseCode = "failed_later"   // reason: a person's; or answer: the gateway's
	CausePerhapsTwice  CauseCode = "perhaps_twice"  // it was made under an earlier key too, so no success takes it out of review
	CausePaidBothWays  CauseCode = "paid_both_ways" // it was paid by hand, and by the gateway
)

// The causes for which a shop no longer wants a ticket.
const (
	CauseReplaced     CauseCode = "replaced"      // its return is paid in another way
	CauseCancelled    CauseCode = "cancelled"     // a person cancelled its line or its order
	CauseUndone       CauseCode = "undone"        // its part refund was undone
	CauseWithdrawn    CauseCode = "withdrawn"     // it tells of a refund that has failed since
	CauseLineRejected CauseCode = "line_rejected" // its order is taken back
	CauseClosedBefore CauseCode = "closed_before" // the file that a restore replaced had closed it
)

// The causes for which a shop's gate lets a ticket not go. The argument unsent, "parked" or "stopped", says that no send is in doubt.
const (
	CauseQuestion      CauseCode = "question"     // topic and hold: the book's; amount: the question's; of: the refund's; currency
	CauseAwaitsOther   CauseCode = "awaits_other" // another refund's outcome; report: the id of the report that may be of it
	CauseNotOwed       CauseCode = "not_owed"
	CausePaidAlready   CauseCode = "paid_already"
	CauseUnreadable    CauseCode = "unreadable" // error
	CauseNoOrder       CauseCode = "no_order"
	CauseAtTill        CauseCode = "at_till"
	CauseBadAmount     CauseCode = "bad_amount"    // currency
	CauseOtherPayment  CauseCode = "other_payment" // order: the one that the payment belongs to
	CauseGoodsStopped  CauseCode = "goods_stopped" // ground: a book.Ground; hold, outcome, order and quantity as that has them
	CauseAwaitsCatchUp CauseCode = "awaits_catch_up"
	CausePartAfterGap  CauseCode = "part_after_gap"
	CauseAfterRepair   CauseCode = "after_repair"
	CauseOfInterim     CauseCode = "of_interim"     // an interim shop had its order, and may have forgotten the refund
	CauseUndated       CauseCode = "undated"        // its order has no time, and may be one that was lost without a trace
	CauseShopRestocked CauseCode = "shop_restocked" // perhaps; by: "cancellation" or "refund"
	CauseNoRecord      CauseCode = "no_record"      // the shop needs no record of money paid by hand; with kind "may_pay", it must get none
	CauseNoRelease     CauseCode = "no_release"     // the settings have no way to put stock back
)

// The causes for which a relay leaves a ticket to a person. Most quote the target's last answer: see Reason.Quoting.
const (
	CauseOverLimit    CauseCode = "over_limit"    // limit
	CauseNoGateway    CauseCode = "no_gateway"    // for a refund that may not be simulated
	CausePerhapsSent  CauseCode = "perhaps_sent"  // by the original of a restored file
	CauseStillPending CauseCode = "still_pending" // at the target; after: how long
	CauseBlocked      CauseCode = "blocked"       // pending until a person acts at the target; kind: polled, or given_up in review
	CauseUnknown      CauseCode = "unknown"       // whether it happened; kind
	CauseMadeBefore   CauseCode = "made_before"   // says the target, and perhaps not by us
	CauseGarbledList  CauseCode = "garbled_list"  // the gateway's list of refunds can't be understood
	CauseNoPlace      CauseCode = "no_place"      // the target does not know the payment or the article; kind
	CauseRefusedAlone CauseCode = "refused_alone" // the target takes other tickets
	CauseRetriesSpent CauseCode = "retries_spent" // of an at-least-once effect; times
	CauseFailed       CauseCode = "failed"        // at the target
	CauseNeverArrives CauseCode = "never_arrives" // it was sent anew many times, and the target still does not know it
)

// The causes that a workflow's run gives its steps and its signals.
const (
	CauseRunHolds      CauseCode = "run_holds" // kind: restored, rollback, stopped, outdated, cancellation, refresh, queue or beside
	CauseOutsideWindow CauseCode = "outside_window"
	CauseRunRolledBack CauseCode = "run_rolled_back" // it is withdrawn; kind: refused, which quotes the refusal, or stopped, without a rollback
	CauseRunRefreshed  CauseCode = "run_refreshed"   // it is withdrawn, until its run's new definition asks for it again
	CauseOptionalStep  CauseCode = "optional_step"   // it was refused, and quotes that
	CauseRunInDoubt    CauseCode = "run_in_doubt"    // it may have gone out, and its run allows no repeat; kind: stopped, abandoned or gave_up
	CauseSignalKept    CauseCode = "signal_kept"     // until its run can take it
	CauseNoRun         CauseCode = "no_run"          // for a signal; kind: unknown or pruned
	CauseUntaken       CauseCode = "untaken"         // no step takes a signal; kind: a workflow.Untaken, too_many, compensated, or malformed with error
)

// The causes that tell how a try has ended. Each has a kind, except a target's answer that stands by itself.
const (
	CauseAnswered     CauseCode = "answered"      // answer: the target's own words; text: the beginning of its body
	CauseUnanswered   CauseCode = "unanswered"    // host; failure: the network's
	CauseLookup       CauseCode = "lookup"        // what a lookup has found
	CauseWaits        CauseCode = "waits"         // for something that comes by itself
	CauseEffectFailed CauseCode = "effect_failed" // in this process; answer: the effect's error
	CauseNoted        CauseCode = "noted"         // in a ticket's story, without a request; answer: a gateway's; reason: a person's
)

// A sentence often quotes another, as in "gave up after 12 answers; last: sent to pay.example: no answer in time". Its cause
// then holds the other's code and arguments among its own, each with "last." before its name.
const (
	lastPrefix = "last."
	argCode    = "cause"
)

// Quoting returns r with the cause of a sentence that it quotes. One without a cause counts as a target's own words.
func (r Reason) Quoting(last Reason) Reason {
	if last.Detail == "" {
		return r
	}
	quoted := last.orAnswer().Cause
	all := r.Cause.Args.All()
	all[lastPrefix+argCode] = string(quoted.Code)
	for name, value := range quoted.Args.All() {
		all[lastPrefix+name] = value
	}
	r.Cause.Args = argsOf(all)
	return r
}

func (r Reason) orAnswer() Reason {
	hasCause := r.Cause.Code != "" && !r.OnlyInDetail()
	if hasCause || r.Detail == "" {
		return r
	}
	return NewReason(r.Detail, CauseAnswered, "answer", r.Detail)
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

// OnlyInDetail reports whether the sentence tells what its cause does not. That is so if another program has written it, or
// a release before schema step 53, which kept the arguments nowhere else.
func (r Reason) OnlyInDetail() bool {
	if r.Cause.Code == "" || r.Cause.Code == CauseOther {
		return true
	}
	needed, varies := neededArgs[r.Cause.Code]
	if !varies {
		return false
	}
	args := r.Cause.Args.All()
	return !slices.ContainsFunc(needed, func(name string) bool { return args[name] != "" })
}

// Caused is the sentence that r's cause stands for, or "" if it has no cause.
func Caused(r Reason) string {
	if r.Cause.Code == "" {
		return ""
	}
	return r.Detail
}

// UnlessRewritten drops a cause that stands for another sentence than r's. Another program's client may wrap ours and rewrite
// a detail, perhaps to take a secret out. The cause would keep the old words, and pages would show those.
func UnlessRewritten(r Reason, caused string) Reason {
	if caused != "" && caused != r.Detail {
		return Reason{Detail: r.Detail}
	}
	return r
}

// Hiding returns r after hide has taken secrets out of its detail and its cause.
func (r Reason) Hiding(hide func(string) string) Reason {
	r.Detail = hide(r.Detail)
	r.Cause.Args = r.Cause.Args.Hiding(hide)
	return r
}

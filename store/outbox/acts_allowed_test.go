package outbox

import (
	"regexp"
	"slices"
	"testing"
)

// everyFacts returns each state that a ticket can be in, as acts see it.
func everyFacts() (all []ActionFacts) {
	gates := []GateFacts{{}, {Refuses: true}, {Refuses: true, Beyond: true}, {Refuses: true, Beyond: true, Waits: true}, {Refuses: true, Deaf: true}}
	for _, status := range anyState {
		sends := []ActionFacts{{effect: EffectUntaken}, {effect: EffectFailed}, {effect: EffectInDoubt, Unknown: true}, {effect: EffectInDoubt, Unknown: true, keySpent: true}}
		if slices.Contains([]string{StatusPending, StatusProcessing, StatusReview}, status) {
			sends = append(sends, ActionFacts{effect: EffectPending, Unknown: true, Ticket: Ticket{AcceptedAt: new(int64)}})
		}
		for _, f := range sends {
			f.Ticket.Status = status
			for _, f.InLedger = range []bool{false, true} {
				f.Ticket.EffectType = TicketIssueRefund
				for _, f.Gate = range gates {
					all = append(all, f)
				}
				f.Gate = GateFacts{}
				f.Ticket.EffectType = TicketInventorySync
				for _, f.TakenBack = range []bool{true, false} {
					all = append(all, f)
				}
				f.Ticket.EffectType = "mail"
				for _, f.Outdated = range []bool{true, false} {
					all = append(all, f)
				}
			}
		}
	}
	return all
}

// Every step that a refusal names is allowed in the state in which the refusal is given.
func TestAdviceCanBeFollowed(t *testing.T) {
	steps := map[*regexp.Regexp]ActionRequest{
		regexp.MustCompile(`or discard it`):                        {Do: ActDiscard},
		regexp.MustCompile(`resolve it|resolving it`):              {Do: ActResolve, Happened: true},
		regexp.MustCompile(`resolve it as not happened`):           {Do: ActResolve},
		regexp.MustCompile(`settle it`):                            {Do: ActSettle, Happened: true},
		regexp.MustCompile(`resend it`):                            {Do: ActResend, SendAgain: true},
		regexp.MustCompile(`add the confirmation "send again"`):    {Do: ActResend, SendAgain: true},
		regexp.MustCompile(`(confirm|retry it) with "send again"`): {Do: ActRetry, SendAgain: true},
		regexp.MustCompile(`retry it without "send again"`):        {Do: ActRetry},
	}
	wishes := []ActionRequest{{Do: ActRetry}, {Do: ActRetry, SendAgain: true}, {Do: ActDiscard}, {Do: ActResolve}, {Do: ActResolve, Happened: true},
		{Do: ActSettle}, {Do: ActSettle, Happened: true}, {Do: ActFail}, {Do: ActResend}}
	taken := map[*regexp.Regexp]bool{}
	for _, f := range everyFacts() {
		for _, w := range wishes {
			refused := f.Check(w)
			if refused == nil {
				continue
			}
			for words, step := range steps {
				if !words.MatchString(refused.Message) {
					continue
				}
				taken[words] = true
				if again := f.Check(step); again != nil {
					t.Errorf("%s %s, in doubt %t, %+v: %+v hears %q, and then %q", f.Ticket.Status, f.Ticket.EffectType, f.Unknown, f.Gate, w, refused, again)
				}
			}
		}
	}
	if len(taken) != len(steps) {
		t.Errorf("only these steps were advised: %v", taken)
	}
}

// No state lets a person discard money or stock that is in doubt, or send it anew.
func TestOnlyOwnEffectsAreGivenUpOrResent(t *testing.T) {
	for _, f := range everyFacts() {
		offers := f.Offers()
		givesUpDoubt := f.Unknown && slices.Contains(offers, ActDiscard)
		if !f.isOwn() && (givesUpDoubt || slices.Contains(offers, ActResend)) {
			t.Errorf("%+v offers %v", f, offers)
		}
	}
}

// Whoever is told to pause a target can discard the ticket once its send has ended.
func TestPauseIsAdvisedOnlyWhereItHelps(t *testing.T) {
	advised := 0
	for _, f := range everyFacts() {
		refused := f.Check(ActionRequest{Do: ActDiscard})
		if refused == nil || refused.Refusal != pauseFirst {
			continue
		}
		advised++
		f.Ticket.Status = StatusPending
		if again := f.Check(ActionRequest{Do: ActDiscard}); again != nil {
			t.Errorf("%+v hears %q, and then %q", f, refused, again)
		}
	}
	if advised == 0 {
		t.Error("a pause is never advised")
	}
}

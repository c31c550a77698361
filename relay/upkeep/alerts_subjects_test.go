package upkeep

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
	"comanda/store/views"
)

// incident has two processes that check for alerts when the test says so.
type incident struct {
	*testing.T
	db    *store.DB
	pager *pager
}

func newIncident(t *testing.T) incident { return incident{t, openRemote(t, "test"), &pager{}} }

// fail adds a ticket of an effect that is dead or in review.
func (i incident) fail(effect, status string) {
	outside(i.T, i.db, fmt.Sprintf(`INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key)
		VALUES ('a', '%s', '{}', '%[1]s:%d')`, effect, time.Now().UnixMilli()))
	endedAt := map[string]string{"dead": "1", "review": "NULL"}[status]
	outside(i.T, i.db, fmt.Sprintf(`UPDATE outbox SET status = '%s', processed_at = %s WHERE status = 'pending'`, status, endedAt))
}

func (i incident) discard(effect string) {
	outside(i.T, i.db, `UPDATE outbox SET status = 'discarded', processed_at = 1 WHERE effect_type = '`+effect+`'`)
}

// check returns the texts that are sent after a wait.
func (i incident) check(wait time.Duration) []string {
	time.Sleep(wait)
	i.pager.text = nil
	for range 2 {
		a := &Alerts{DB: i.db, Tell: i.pager.tell, Log: slog.New(slog.DiscardHandler), Every: 15 * time.Second}
		a.check(i.Context(), 0)
	}
	return i.pager.text
}

// want checks the states and causes that are sent after a wait, and the end of their text.
func (i incident) want(wait time.Duration, sent, textEnd string) {
	i.Helper()
	text := strings.Join(i.check(wait), "\n")
	if got := i.pager.take(); got != sent || !strings.HasSuffix(text, textEnd) {
		i.Errorf("sent %q with the text %q, want %q and %q", got, text, sent, textEnd)
	}
}

func TestEachEffectHasItsOnset(t *testing.T) {
	for status, cause := range map[string]string{"dead": "dead letters", "review": "review"} {
		synctest.Test(t, func(t *testing.T) {
			i := newIncident(t)
			i.fail("crm", status)
			i.want(time.Second, "onset "+cause, "new for crm")
			i.fail("crm", status)
			i.want(time.Second, "", "")
			i.fail("card", status)
			i.want(time.Second, "onset "+cause, "new for card")
			i.discard("card")
			i.want(time.Second, "", "")
			i.fail("card", status)
			i.want(time.Second, "onset "+cause, "new for card")
			i.discard("crm")
			i.want(time.Hour, "lasts "+cause, "")
			i.discard("card")
			i.want(time.Second, "over "+cause, "")
		})
	}
}

func TestSpreadingIncidentSendsNoFlood(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		i := newIncident(t)
		var sent []string
		for n := range 12 {
			i.fail(fmt.Sprintf("e%02d", n), "dead")
			sent = slices.Concat(sent, i.check(time.Minute))
		}
		if len(sent) != 3 {
			t.Errorf("sent %q, want three onsets", sent)
		}
		i.pager.take()
		i.want(5*time.Minute, "", "")
		i.want(time.Minute, "onset dead letters", "new for e03, e04, e05, e06, e07 and 4 more")

		i.fail("later", "dead")
		i.want(time.Hour, "onset dead letters", "new for later")
		i.fail("next", "dead")
		i.want(time.Second, "onset dead letters", "new for next")
	})
}

func TestUndeliveredOnsetOfASecondEffect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		i := newIncident(t)
		failUnheard := func(effect string) {
			i.fail(effect, "dead")
			i.pager.err = errors.New("no route")
			i.check(time.Second)
			i.pager.err = nil
		}
		i.fail("crm", "dead")
		i.want(time.Second, "onset dead letters", "")
		failUnheard("card")
		i.want(time.Second, "onset dead letters", "new for card")

		failUnheard("mail")
		outside(t, i.db, `UPDATE outbox SET status = 'discarded'`)
		i.want(time.Second, "over dead letters", "")
	})
}

func TestAlertOfAnOlderVersion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		i := newIncident(t)
		storeAsOlderVersion := func(n int) {
			outside(t, i.db, fmt.Sprintf(`UPDATE alerts SET subjects = '', detail = '%d dead, rejected for good (up to change 7)'`, n))
		}
		i.fail("crm", "dead")
		outside(t, i.db, `UPDATE outbox SET ended_seq = 7`)
		i.want(time.Second, "onset dead letters", "")
		storeAsOlderVersion(1)
		i.want(30*time.Minute, "", "")
		i.fail("card", "dead")
		i.want(time.Second, "onset dead letters", "new for card")

		storeAsOlderVersion(2)
		i.fail("mail", "dead")
		i.want(time.Second, "", "")
		i.want(15*time.Minute, "onset dead letters", "new for card, crm, mail")
	})
}

func TestUnchangedAlertIsNotWritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		i := newIncident(t)
		i.fail("crm", "dead")
		i.check(time.Second)
		outside(t, i.db, pgtest.Trigger("unchanged", "BEFORE UPDATE ON alerts", "TRUE", pgtest.Refuse("written")))
		err := i.db.Update(t.Context(), func(tx *outbox.Tx) error {
			conditions, err := views.In(tx).Conditions()
			if err != nil {
				return err
			}
			_, _, err = views.In(tx).RaiseAlert(conditions[0])
			return err
		})
		if err != nil {
			t.Error(err)
		}
	})
}

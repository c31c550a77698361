package postgres

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"
)

// draftWaits is how long a draft waits for the lock. After that an ordinary transaction waits, and shows the writer as locked out.
const draftWaits = time.Second

const (
	sqlSeqBefore = `current_setting('comanda.seq')::bigint`
	sqlWaitFor   = `SELECT set_config('lock_timeout', $1, true)`
	// All that Begin has checked must still stand ($1), and findOut must not have given the draft up ($2, $3).
	sqlDraftHead = `SELECT id, set_config('comanda.seq', seq::text, true), ` + sqlWaitForRows + `, CASE
	WHEN concat((SELECT v FROM (` + sqlVersions + `) AS v), (SELECT s FROM (` + sqlSettings + `) AS s), (SELECT t FROM (` + sqlTrouble + `) AS t)) <> $1
	OR EXISTS (SELECT 1 FROM commits WHERE id > $2 AND token = $3) THEN overtaken() END FROM commits WHERE id = (` + sqlNewest + `)`
	sqlAppendDraft = `INSERT INTO commits (id, seq, token) SELECT id + 1, greatest(seq, ` + sqlSeqBefore + ` + $1), $2 FROM commits
	WHERE id = (` + sqlNewest + `) AND ($3 OR current_setting('comanda.wrote', true) = 'on') RETURNING id, seq`
	// A draft whose sender has lost its connection may still be on its way, or wait for the lock. This row stops it.
	sqlGiveUp = `INSERT INTO commits (id, seq, token) SELECT id + 1, seq, $3 FROM commits WHERE id = (` + sqlNewest + `) AND NOT EXISTS (` + sqlFind + `)`
)

// AllowDrafts follows a Begin whose versions the caller has accepted.
func (w *Writer) AllowDrafts() { w.standing = w.found }

// MayDraft reports whether drafts were allowed on this session, and nothing is known to have changed since.
func (w *Writer) MayDraft() bool {
	return w.connected() && w.compared == w.session && w.standing != "" && w.recorded == w.Timeline && !w.Unsettled()
}

// addLock begins a batch's transaction, and returns the place of the statement that reads the newest commit. An admission
// comes just before that one, so the drafts' sequence numbers follow those of the admitted tickets.
func (w *Writer) addLock(b *batch, token int64, admits bool) int {
	waits := min(draftWaits, w.server.config.BusyTimeout/5)
	b.add(Statement{Text: `BEGIN`})
	b.add(Statement{sqlWaitFor, []any{strconv.FormatInt(max(1, waits.Milliseconds()), 10)}})
	b.add(Statement{Text: sqlLock})
	if admits {
		b.add(Statement{Text: sqlAdmit})
	}
	b.add(Statement{sqlDraftHead, []any{w.standing, w.newest, ^token}})
	return len(b.statements) - 1
}

// afterDraft has Begin look into any failure that is not a draft's own.
func (w *Writer) afterDraft(ctx context.Context, err error) error {
	if err != nil && !errors.As(err, new(Refusal)) {
		w.standing = ""
		w.endStalled(ctx, err)
	}
	if errors.Is(err, errSilent) { // another try would wait as long
		return failure{err, Away}
	}
	return err
}

// Committed is the outcome of CommitDrafts.
type Committed struct {
	Wrote bool
	Seq   int64 // the last number of the sequence, if the drafts took any and it is known
	Late  error // why the results of Late statements are missing

	Admitted int64 // tickets of other programs
}

// CommitDrafts sends the lock, sure drafts and COMMIT in one round trip. After an error nothing was written, unless its
// kind is Unknown. It is a Refusal if some of the drafts are at fault.
func (w *Writer) CommitDrafts(ctx context.Context, drafts []*OptimisticTx, counts Counts) (done Committed, err error) {
	own := commit{token: rand.Int64(), Counts: counts}
	c := composer{texts: w.wordings, before: map[*OptimisticTx]int64{}}
	admits := slices.ContainsFunc(drafts, func(d *OptimisticTx) bool { return d.Admits })
	head := w.addLock(&c.batch, own.token, admits)
	if err := c.addDrafts(drafts); err != nil {
		return done, err
	}
	c.add(Statement{sqlAppendDraft, []any{c.taken, own.token, !c.notes}})
	all, err := w.commit(ctx, c.statements...)
	switch {
	case err == nil:
		appended := all[len(c.statements)-1]
		w.newest, own.id = all[head].number(0), appended.number(0)
		c.deliver(all)
		if admits {
			done.Admitted = all[head-1].number(0)
		}
		if c.taken > 0 {
			done.Seq = appended.number(1)
		}
	case FaultOf(err) == Lost:
		done.Late = failure{err, Unknown}
		own.id, err = w.findOut(ctx, own.token, true, err)
	default:
		err = c.blame(len(all), err)
	}
	if done.Wrote = own.id != 0; done.Wrote {
		w.own++
		w.remember(own)
	}
	if done.Wrote && c.taken > 0 {
		w.announceWork()
	}
	return done, w.afterDraft(ctx, err)
}

// deliver gives the Late steps their results.
func (b *batch) deliver(results []Result) {
	for i, parts := range b.parts {
		if len(parts) == 1 && parts[0].use == Late {
			parts[0].result = results[i]
		}
	}
}

package postgres

import (
	"context"
	"fmt"
	"slices"
	"sort"
	"time"
)

// commit is a row of commits that this process has acknowledged.
type commit struct {
	id, token int64
	Counts
}

// Counts are the orders, and the deliveries of mapped sources, whose senders are answered because of a commit.
type Counts struct{ Orders, Deliveries int32 }

// remembered is how many of its last commits a process can miss, at least.
const remembered = 100_000

// remember follows each commit of this process.
func (w *Writer) remember(c commit) {
	w.saw(c.id, c.token)
	w.server.ownCommit.Store(c.id)
	if len(w.acknowledged) == 2*remembered {
		w.acknowledged = slices.Delete(w.acknowledged, 0, remembered)
	}
	w.acknowledged = append(w.acknowledged, c)
}

const (
	commitMark = `coalesce(token, at)` // another client's commit has no token
	// A commit before the oldest row was trimmed, not lost.
	sqlKept     = `SELECT $1 < (SELECT min(id) FROM commits) OR EXISTS (SELECT 1 FROM commits WHERE id = $1 AND ` + commitMark + ` = $2)`
	sqlNoteLoss = `INSERT INTO lost_commits (token, commits, orders, deliveries) VALUES ($1, $2, $3, $4) ON CONFLICT DO NOTHING`
)

// recordLoss ends the open transaction with a row for the acknowledged commits that are missing, as after the promotion
// of an asynchronous standby. Such a database lacks all commits from some point on.
func (w *Writer) recordLoss(ctx context.Context) (err error) {
	lacks := func(id, token int64) bool {
		var r Result
		if err == nil {
			r, err = w.one(ctx, sqlKept, id, token)
		}
		return r.number(0) == 0
	}
	missed := lacks(w.seen.id, w.seen.token)
	kept := sort.Search(len(w.acknowledged), func(i int) bool { return lacks(w.acknowledged[i].id, w.acknowledged[i].token) })
	if err != nil {
		return err
	}
	w.missed = missed
	if missed || kept < len(w.acknowledged) {
		w.intact = nil
	}
	var note []Statement
	if gone := w.acknowledged[kept:]; len(gone) > 0 {
		var sum Counts
		for _, c := range gone {
			sum.Orders += c.Orders
			sum.Deliveries += c.Deliveries
		}
		note = []Statement{{sqlNoteLoss, []any{gone[0].token, len(gone), sum.Orders, sum.Deliveries}}}
	}
	if _, err = w.commit(ctx, note...); err == nil {
		w.acknowledged, w.compared = w.acknowledged[:kept], w.session
	}
	return err
}

// compareAtLast looks for the acknowledged commits before this process forgets them, and warns if it can't.
func (w *Writer) compareAtLast() {
	if len(w.acknowledged) == 0 || !w.server.config.Serves {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	last := w.acknowledged[len(w.acknowledged)-1]
	if _, err := w.Others(ctx); err != nil {
		w.server.config.Log.Warn("this process stops before it could compare its acknowledged orders with the database. If an asynchronous standby takes over, "+
			"give the check to `comanda sql` before any comanda starts: 0 means that commits are missing, so ask the targets what they did, then have the senders repeat their orders",
			"check", fmt.Sprintf("SELECT count(*) FROM commits WHERE id = %d AND token = %d", last.id, last.token), "error", err)
		return
	}
	w.server.followUpgrade(ctx)
}

// Damage is the known damage of the database. Its zero value is none.
type Damage struct {
	Note                                    string // of SetNote
	LostCommits, LostOrders, LostDeliveries int64  // acknowledged by any process, and missing
}

// Loss is the sentence about the lost commits.
func (t Damage) Loss() string {
	deliveries := ""
	if t.LostDeliveries > 0 {
		deliveries = fmt.Sprintf(", and %d acknowledged messages of mapped sources", t.LostDeliveries)
	}
	withoutShop := ""
	if t.LostOrders == 0 && t.LostDeliveries == 0 {
		withoutShop = ". A database without a shop goes on by itself"
	}
	return fmt.Sprintf("%d acknowledged orders are missing from the database%s (%d commits), as after a failover to an asynchronous standby. "+
		"No order is taken and nothing is sent, since it could be carried out twice: run `comanda doctor --accept-loss`, "+
		"then have the senders repeat their orders%s", t.LostOrders, deliveries, t.LostCommits, withoutShop)
}

// logLoss logs the loss whenever it has grown, since the processes add their parts one by one.
func (s *Server) logLoss() {
	if t := s.Damage(); s.loggedLoss.Swap(t.LostCommits) < t.LostCommits {
		s.config.Log.Error(t.Loss())
	}
}

const sqlTrouble = `SELECT (SELECT damage FROM server_state WHERE id = 1), sum(commits), sum(orders), sum(deliveries) FROM lost_commits`

func troubleIn(r Result) *Damage { return &Damage{r.text(0), r.number(1), r.number(2), r.number(3)} }

// Damage is as of this process's last write or heartbeat. It does not block.
func (s *Server) Damage() Damage { return *s.trouble.Load() }

// SetNote tells every process of damage; "" ends that.
func (s *Server) SetNote(ctx context.Context, sentence string) error {
	known := s.trouble.Load()
	all, err := s.aside.first(ctx, Statement{`UPDATE server_state SET damage = $1 WHERE damage <> $1`, []any{sentence}}, Statement{Text: sqlTrouble})
	if err != nil {
		return err
	}
	for next := troubleIn(all[1]); !s.trouble.CompareAndSwap(known, next); {
		known = s.trouble.Load() // a reading in between may have a newer loss, and an older note
		*next = *known
		next.Note = sentence
	}
	return nil
}

// AcceptLoss forgets the lost commits in the open transaction.
func (w *Writer) AcceptLoss(ctx context.Context) error {
	_, err := w.one(ctx, `DELETE FROM lost_commits`)
	return err
}

// TrimCommits removes old rows of commits.
func (s *Server) TrimCommits(ctx context.Context) error {
	const sqlTrim = `DELETE FROM commits WHERE id < least((SELECT min(id) FROM commits) + 10000, (` + sqlNewest + `) - $1)`
	for {
		all, err := s.aside.first(ctx, Statement{sqlTrim, []any{remembered}})
		if err != nil || all[0].Changed == 0 {
			return err
		}
	}
}

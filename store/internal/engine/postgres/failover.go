package postgres

import (
	"context"
	"slices"
	"sort"
)

// commit is a row of commits that this process has acknowledged.
type commit struct {
	id, token int64
	orders    int // that it decided
}

// remembered is how many of its last commits a process can miss, at least.
const remembered = 100_000

func (w *Writer) remember(c commit) {
	if len(w.acknowledged) == 2*remembered {
		w.acknowledged = slices.Delete(w.acknowledged, 0, remembered)
	}
	w.acknowledged = append(w.acknowledged, c)
}

const (
	// A commit before the oldest row was trimmed, not lost.
	sqlKept     = `SELECT $1 < (SELECT min(id) FROM commits) OR EXISTS (SELECT 1 FROM commits WHERE id = $1 AND token = $2)`
	sqlNoteLoss = `INSERT INTO lost_commits (token, commits, orders) VALUES ($1, $2, $3) ON CONFLICT DO NOTHING`
)

// recordLoss ends the open transaction with a row for the acknowledged commits that are missing, as after the promotion
// of an asynchronous standby. Such a database lacks all commits from some point on.
func (w *Writer) recordLoss(ctx context.Context) (err error) {
	kept := sort.Search(len(w.acknowledged), func(i int) bool {
		var r Result
		if err == nil {
			r, err = w.one(ctx, sqlKept, w.acknowledged[i].id, w.acknowledged[i].token)
		}
		return r.number(0) == 0
	})
	if err != nil {
		return err
	}
	var note []Statement
	if gone := w.acknowledged[kept:]; len(gone) > 0 {
		orders := 0
		for _, c := range gone {
			orders += c.orders
		}
		note = []Statement{{sqlNoteLoss, []any{gone[0].token, len(gone), orders}}}
	}
	if _, err = w.commit(ctx, note...); err == nil {
		w.acknowledged, w.compared = w.acknowledged[:kept], w.session
	}
	return err
}

// Trouble is the known damage of the database. Its zero value is none.
type Trouble struct {
	Note                    string // of SetNote
	LostCommits, LostOrders int64  // acknowledged by any process, and missing
}

const sqlTrouble = `SELECT (SELECT damage FROM server_state WHERE id = 1), sum(commits), sum(orders) FROM lost_commits`

func troubleIn(r Result) *Trouble { return &Trouble{r.text(0), r.number(1), r.number(2)} }

// Trouble is as of this process's last write or heartbeat. It does not block.
func (s *Server) Trouble() Trouble { return *s.trouble.Load() }

// SetNote tells every process of damage; "" ends that.
func (s *Server) SetNote(ctx context.Context, sentence string) error {
	all, err := s.aside.first(ctx, Statement{`UPDATE server_state SET damage = $1 WHERE damage <> $1`, []any{sentence}}, Statement{Text: sqlTrouble})
	if err == nil {
		s.trouble.Store(troubleIn(all[1]))
	}
	return err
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
		if err != nil || all[0].changed == 0 {
			return err
		}
	}
}

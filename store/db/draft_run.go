package db

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"

	"comanda/store/db/postgres"
)

// drafting is a member with its draft and the outcome of its last run.
type drafting struct {
	*member
	*postgres.OptimisticTx
	used     []string // its keys, and those of Tx.Uses
	now      moment   // the same for all runs, so that they ask the same
	runs     int
	refusals int

	tx       *Tx
	err      error
	asked    int
	glancing bool
	cutShort bool // by AwaitAnswers
	late     []func() error
	whenSure []func()
	canned   *postgres.Result // the result of the Late statement that is being read
}

var errNoDraft = errors.New("this can't be done in a draft")

func draftsOf(all []*drafting) []*postgres.OptimisticTx {
	drafts := make([]*postgres.OptimisticTx, len(all))
	for i, d := range all {
		drafts[i] = d.OptimisticTx
	}
	return drafts
}

// run calls the member. No statement reaches the server.
func (d *drafting) run(c *conn, db *DB) {
	d.runs++
	if d.runs == 1 {
		d.now = db.readClocks()
	}
	d.Restart()
	d.late, d.whenSure, d.asked, d.glancing = nil, nil, 0, false
	d.cutShort = false
	d.tx = &Tx{conn: c, ctx: context.Background(), now: d.now, draft: d, next: d.Before, read: true}
	d.err = runMember(d.tx, d.member)
	d.Taken = d.tx.next - d.Before
	c.session.Answer(nil)
}

// mustRun reports whether the last run, if there was one, can't stand.
func (d *drafting) mustRun() bool { return d.tx == nil || d.cutShort || !d.Sure() }

// confirm calls the functions of WhenSure, if their time has come.
func (d *drafting) confirm() {
	for ; d.Sure() && d.err == nil && len(d.whenSure) > 0; d.whenSure = d.whenSure[1:] {
		d.err = runMember(d.tx, &member{fn: func(*Tx) error { d.whenSure[0](); return nil }})
	}
}

// logInVain names the statements that a wrong guess has led a finished draft to. Each has cost the server some work.
func (d *drafting) logInVain(log *slog.Logger) {
	if !log.Enabled(context.Background(), slog.LevelDebug) {
		return
	}
	for _, text := range d.InVain() {
		log.Debug("a statement was rehearsed in vain", "statement", text)
	}
}

// outdate has the draft begin anew.
func (d *drafting) outdate() {
	d.Outdate()
	d.tx, d.runs = nil, 0
}

func (d *drafting) answer(c *conn, use postgres.Use, text string, args []any) error {
	if d.canned != nil {
		c.session.Answer(d.canned)
		return nil
	}
	d.asked++
	if d.asked > mostAsked {
		return errNoDraft
	}
	if d.glancing && use == postgres.Rows {
		use = postgres.Glance
	}
	r, err := d.Answer(use, text, args)
	c.session.Answer(&r)
	return err
}

// readLate gives the member the rows of its Late statements, unless they went missing.
func (d *drafting) readLate(missing error) (err error) {
	defer d.tx.conn.session.Answer(nil)
	for i, r := range d.LateResults() {
		d.canned = &r
		if err == nil && missing == nil {
			err = d.late[i]()
		}
		err = cmp.Or(missing, err)
	}
	return err
}

// WhenSure calls fn before the commit: at once, or in a draft as soon as this run rests on no mere guess.
func (tx *Tx) WhenSure(fn func()) {
	if tx.draft == nil {
		fn()
		return
	}
	tx.draft.whenSure = append(tx.draft.whenSure, fn)
}

var errAwaitsAnswers = errors.New("the draft runs again when its reads are answered")

// AwaitAnswers ends a run of a draft that has guessed a result, and has the draft run again with the true ones. It comes
// before work that is of no use with wrong rows. Elsewhere it returns nil.
func (tx *Tx) AwaitAnswers() error {
	if !tx.Guessing() {
		return nil
	}
	tx.draft.cutShort = true
	return tx.fail(errAwaitsAnswers)
}

// Guessing reports whether this is a run of a draft that has guessed a result so far.
func (tx *Tx) Guessing() bool { return tx.draft != nil && !tx.draft.Sure() }

// IsOptimistic reports whether this is a run of a draft.
func (tx *Tx) IsOptimistic() bool { return tx.draft != nil }

// NeedLock ends a draft, so that its member runs under the lock. Elsewhere it returns nil.
func (tx *Tx) NeedLock() error {
	if tx.draft == nil {
		return nil
	}
	return tx.fail(errNoDraft)
}

// Uses adds a key to those of UpdateOptimistic. Without it the server refuses the later of two drafts, which costs time.
func (tx *Tx) Uses(key string) {
	if d := tx.draft; d != nil && !slices.Contains(d.used, key) {
		d.used = append(slices.Clip(d.used), key)
	}
}

// Alone keeps the statements of a draft together: see Insert.
func (tx *Tx) Alone() {
	if tx.draft != nil {
		tx.draft.Alone = true
	}
}

// Insert is Exec for `INSERT INTO … VALUES (…), (…) ON CONFLICT … DO NOTHING`, where a conflict is rare. Drafts that write
// nothing else share such statements, so their reads are checked before any of them writes. One that reads what another
// may insert, under another key, must call Alone.
func (tx *Tx) Insert(text string, args ...any) (int64, error) {
	return tx.exec(postgres.Insert, text, args)
}

// Do is Exec where the number of rows does not matter, so that a draft need not guess it.
func (tx *Tx) Do(text string, args ...any) error {
	_, err := tx.exec(postgres.Blind, text, args)
	return err
}

// Expect tells a draft how many rows the next write is likely to change, and which it returns. The usual guess is one.
func (tx *Tx) Expect(changed int, rows ...[]any) {
	if tx.draft != nil {
		tx.draft.Expect(changed, rows...)
	}
}

// Glance runs reads whose results may be outdated by the commit, and need not show the transaction's own writes. A draft
// is not refused for them.
func (tx *Tx) Glance(read func() error) error {
	if d := tx.draft; d != nil && !d.glancing {
		d.glancing = true
		defer func() { d.glancing = false }()
	}
	return read()
}

// Later is Each for a statement whose rows only the caller of UpdateOptimistic needs. A draft calls row after its commit, so the
// statement may have any result. If the rows are lost on their way, the caller gets ErrUnknownOutcome.
func (tx *Tx) Later(text string, args []any, row func(scan func(...any) error) error) error {
	d := tx.draft
	if d == nil {
		return tx.Each(text, args, row)
	}
	d.late = append(d.late, func() error { return tx.Each(text, args, row) })
	_, err := tx.exec(postgres.Late, text, args)
	return err
}

package move

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"comanda/schema"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/db/postgres"
	"comanda/store/outbox"
)

// Request names a move. Of From and To, one is a file and the other a URL, or both name schemas of one database.
type Request struct {
	From, To string
	Machine  string // see outbox.Machine
	Who      string // for the operator log
	Check    bool   // stop before either side is closed

	Disk db.Options // how the sides are opened for their checks, and the clock

	Progress func(doing string)   // may be nil
	Announce func(outbox.Leaving) // is called before either side is closed; may be nil

	pageRows int // 0 is the constant
}

// Report is the result of Run. After an error only Obstacles counts.
type Report struct {
	From string `json:"from"` // without a password
	To   string `json:"to"`
	outbox.Leaving
	Already    bool     `json:"already_moved"`
	InPlace    bool     `json:"in_place,omitempty"` // the tables went to another schema of their database, so none was copied
	Resumed    int64    `json:"resumed_rows"`       // that an earlier run had copied
	Seq        int64    `json:"seq"`                // the source's last sequence number
	Tables     []Digest `json:"tables,omitempty"`
	Findings   int64    `json:"findings"`              // rows that break an invariant on both sides
	LeftBehind []string `json:"left_behind,omitempty"` // tables of other programs
	Obstacles  []string `json:"obstacles,omitempty"`   // the first rows that the target can't hold
}

// move is one run.
type move struct {
	Request
	from, to *side
	born     int64 // see progress
	tables   []table
	report   Report
}

// Run moves a shop, or finishes the move. The text of db.ErrRefused says what to do.
func Run(ctx context.Context, r Request) (Report, error) {
	m := &move{Request: r}
	if postgres.SameDatabase(r.From, r.To) {
		err := m.toSchema(ctx)
		return m.report, err
	}
	err := m.run(ctx)
	if err != nil && !errors.Is(err, db.ErrRefused) && m.from != nil && m.from.progress.state != open {
		err = fmt.Errorf("%w; the source is closed: run the same command again to finish the move, or add --give-up", err)
	}
	err = errors.Join(err, m.close())
	return m.report, err
}

func (m *move) run(ctx context.Context) error {
	err := m.openSource(ctx, func(db *store.DB) (err error) {
		m.Progress("checking the source")
		m.report.Leaving, err = db.Backups.PrepareToLeave(ctx, m.Machine, m.Who, m.Check)
		return err
	})
	if err != nil {
		return err
	}
	if m.from.progress.state == open {
		err = m.begin(ctx)
	} else {
		err = m.resume(ctx)
	}
	if err != nil || m.Check || m.report.Already {
		return err
	}
	if err := m.from.scan(ctx, sqlSeq, &m.report.Seq); err != nil {
		return err
	}
	return inTurn(ctx, m.copyAll, m.compareTables, m.compareInvariants, m.sealSource, m.openToOrders)
}

func inTurn(ctx context.Context, steps ...func(context.Context) error) error {
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (m *move) close() (err error) {
	for _, s := range []*side{m.to, m.from} {
		if s != nil {
			err = errors.Join(err, s.close())
		}
	}
	return err
}

// openSource runs prepare first, unless the source is closed.
func (m *move) openSource(ctx context.Context, prepare func(*store.DB) error) (err error) {
	isFile := func(address string) bool { return address != "" && !strings.Contains(address, "://") }
	if there, back := isFile(m.From) && db.IsURL(m.To), db.IsURL(m.From) && isFile(m.To); !there && !back {
		return db.Refuse("of --from and --to, one must be a file and the other postgres://…, or they must differ only in ?search_path=NAME; between two files use `comanda backup`, between two servers pg_dump")
	}
	if m.Progress == nil {
		m.Progress = func(string) {}
	}
	opt := m.Disk
	opt.MustExist = true
	if err := withStore(ctx, m.From, opt, prepare); err != nil {
		return err
	}
	if m.from, err = openSide(ctx, m.From); err != nil {
		return err
	}
	if state := m.from.progress.state; state == filling || state == givenUp {
		return m.from.closed()
	}
	m.report.From = m.from.name
	return m.from.scan(ctx, `SELECT min(applied_at) FROM schema_steps`, &m.born)
}

// plan finds the tables, once both sides are connected.
func (m *move) plan(ctx context.Context) (err error) {
	if m.tables, err = schemaTables(ctx); err != nil {
		return err
	}
	for i := range m.tables {
		t := &m.tables[i]
		if err := errors.Join(t.fit(ctx, m.from), t.fit(ctx, m.to)); err != nil {
			return err
		}
	}
	names, err := m.from.tableNames(ctx)
	m.report.To = m.to.name
	if err == nil {
		m.report.LeftBehind, err = othersTables(names)
	}
	return err
}

// checkVersions refuses a side of another schema, whose tables this program would miss.
func (m *move) checkVersions(ctx context.Context) error {
	steps, err := schema.Steps()
	if err != nil {
		return err
	}
	for _, s := range []*side{m.from, m.to} {
		var version int
		if err := s.scan(ctx, `SELECT max(version) FROM schema_steps`, &version); err != nil {
			return err
		}
		if version != len(steps) {
			return db.Refuse("%s has schema %d, and this comanda %d: use the comanda that wrote it, or --give-up and a new target", s.name, version, len(steps))
		}
	}
	return nil
}

// begin checks both sides and closes them.
func (m *move) begin(ctx context.Context) (err error) {
	if err := m.checkDetached(ctx); err != nil {
		return err
	}
	if err := m.checkUnclaimed(ctx); err != nil {
		return err
	}
	if err := makeTarget(ctx, m.To, m.Disk); err != nil {
		return err
	}
	if m.to, err = openSide(ctx, m.To); err != nil {
		return err
	}
	if err := inTurn(ctx, m.checkVersions, m.plan, m.checkTarget, m.checkRows); err != nil {
		return err
	}
	if m.Announce != nil {
		m.Announce(m.report.Leaving)
	}
	if m.Check {
		return nil
	}
	id := outbox.NewToken()
	m.Progress("closing the target")
	err = m.to.step(ctx, progress{state: filling, id: id, other: m.from.name, born: m.born}, func() error { return inTurn(ctx, m.checkTarget, m.emptyTarget) })
	if err != nil {
		return err
	}
	m.Progress("closing the source")
	return m.from.step(ctx, progress{state: leaving, id: id, other: m.to.name}, func() error { return m.checkUnclaimed(ctx) })
}

func (m *move) emptyTarget(ctx context.Context) error { return m.to.empty(ctx, m.tables) }

// resume goes on only with the target that has the source's id, under whatever address.
func (m *move) resume(ctx context.Context) (err error) {
	if m.Check {
		return m.from.closed()
	}
	if m.to, err = openSide(ctx, m.To); err != nil {
		return errors.Join(m.from.closed(), err)
	}
	if m.report.Already, err = m.arrived(ctx); err != nil || (m.report.Already && m.to.progress.state == open) {
		m.report.To = m.to.name
		return err
	}
	if !m.targetIsOurs() {
		return m.from.closed()
	}
	m.report.Resumed = m.to.progress.copied
	return inTurn(ctx, m.checkVersions, m.plan)
}

// targetIsOurs reports whether the target is being filled from this source.
func (m *move) targetIsOurs() bool {
	to := m.to.progress
	if m.from.progress.state == open {
		return to.state == filling && to.other == m.from.name && to.born == m.born
	}
	return to.state == filling && to.id == m.from.progress.id
}

func (m *move) sealSource(ctx context.Context) error {
	m.Progress("sealing the source")
	return m.from.step(ctx, progress{state: left, id: m.from.progress.id, other: m.to.name}, func() error {
		var seq int64
		if err := m.from.scan(ctx, sqlSeq, &seq); err != nil || seq == m.report.Seq {
			return err
		}
		return differs("the source was written to meanwhile")
	})
}

const (
	sqlNoteArrival = `INSERT INTO operator_log (at, who, action, subject, detail, seq) VALUES ($1, $2, 'shop moved', 'move ' || $3, $4, $5)`
	sqlArrived     = `SELECT EXISTS (SELECT 1 FROM operator_log WHERE subject = 'move ' || $1)`
)

// openToOrders opens the target, with a line in its log by which a later run knows it.
func (m *move) openToOrders(ctx context.Context) error {
	m.Progress("opening the target")
	return m.to.step(ctx, progress{}, func() error {
		seq := m.report.Seq + 1
		if err := m.to.setSeq(ctx, seq); err != nil {
			return err
		}
		return m.to.exec(ctx, sqlNoteArrival, m.Disk.WithDefaults().Now().UnixMilli(), m.Who, m.to.progress.id, "from "+m.from.name, seq)
	})
}

// arrived reports whether the source's move has opened the target.
func (m *move) arrived(ctx context.Context) (yes bool, err error) {
	err = m.to.QueryRowContext(ctx, sqlArrived, m.from.progress.id).Scan(&yes)
	return yes, err
}

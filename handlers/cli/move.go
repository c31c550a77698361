package cli

import (
	"errors"
	"fmt"
	"strings"

	"comanda/handlers/settings"
	"comanda/store/move"
	"comanda/store/outbox"
)

type moveCmd struct {
	From       string `env:"-" placeholder:"DB" help:"The present database: a file, or postgres://USER@HOST/DATABASE with the password in PGPASSWORD."`
	To         string `env:"-" placeholder:"DB" help:"The new database: an empty one on PostgreSQL, a new file, or the same one with ?search_path=NAME."`
	Check      bool   `env:"-" help:"Only check both databases, and count the sends whose outcome is unknown."`
	GiveUp     bool   `env:"-" help:"Abandon an unfinished move, so that the old database takes work again."`
	TargetLost bool   `env:"-" help:"With --give-up: confirm that the new database is gone for good. comanda then takes the same care as after a restore."`
	Machine    string `placeholder:"NAME" help:"A fixed name for this machine. Give one where the system's id changes, as in a container."`
	jsonFlag
}

func (c *moveCmd) Run(s *session) error {
	switch {
	case c.Check && c.GiveUp:
		return settings.Usage(errors.New("give --check or --give-up, not both"))
	case c.TargetLost && !c.GiveUp:
		return settings.Usage(errors.New("--target-lost needs --give-up"))
	}
	opt, done := s.withProgress()
	defer func() { done() }()
	request := move.Request{From: c.From, To: c.To, Machine: s.machine(c.Machine), Who: who(), Check: c.Check, Disk: s.program.Disk,
		Progress: func(doing string) { opt.Progress(doing) },
		Announce: func(l outbox.Leaving) {
			done() // one writer of stderr at a time
			s.announceMove(l)
			opt, done = s.withProgress()
		}}
	if c.GiveUp {
		return c.giveUp(s, request)
	}
	r, err := move.Run(s.ctx, request)
	if c.JSON && (err == nil || len(r.Obstacles) > 0) {
		return errors.Join(err, s.json(r))
	}
	for _, row := range r.Obstacles {
		s.printf("%s\n", s.show(row))
	}
	if err != nil {
		return err
	}
	return c.print(s, r)
}

func (s *session) announceMove(l outbox.Leaving) {
	if l.Copy {
		fmt.Fprintln(s.program.Stderr, "the source is a copy, so its move begins an epoch, as a restore does; "+outbox.OldBoxOff)
	}
	if l.UnknownSends > 0 {
		fmt.Fprintf(s.program.Stderr, "%s with a send of unknown outcome: after a move its age can't be proven, so it goes to a lookup or to review\n", plural(int(l.UnknownSends), "ticket"))
	}
}

func (c *moveCmd) print(s *session, r move.Report) error {
	if len(r.LeftBehind) > 0 {
		s.printf("tables of other programs stay behind: %s\n", s.show(strings.Join(r.LeftBehind, ", ")))
	}
	switch {
	case r.Already:
		s.printf("the database has already moved to %s\n", s.show(r.To))
		return nil
	case c.Check:
		s.printf("%s can be moved to %s; nothing was moved\n", s.show(r.From), s.show(r.To))
		return nil
	case r.InPlace:
		s.printf("moved. Start comanda with --db '%s', and put the new schema before `outbox` in your programs' SQL\n", s.show(r.To))
		return nil
	}
	rows := 0
	err := s.table(func(row func(...string)) {
		row("TABLE", "ROWS", "SHA-256")
		for _, t := range r.Tables {
			rows += int(t.Rows)
			if t.Rows > 0 {
				row(t.Table, fmt.Sprint(t.Rows), t.SHA256[:16])
			}
		}
	})
	s.printf("moved %s: all %d tables are equal on both sides\n", plural(rows, "row"), len(r.Tables))
	if r.Findings > 0 {
		s.printf("the invariants find %s, as in the source: run `comanda doctor`\n", plural(int(r.Findings), "row"))
	}
	s.printf("%s is closed. Start comanda with --db '%s', and name its settings with --config\n", s.show(r.From), s.show(r.To))
	return err
}

func (c *moveCmd) giveUp(s *session, request move.Request) error {
	g, err := move.GiveUp(s.ctx, request, c.TargetLost)
	if err != nil {
		return err
	}
	if c.JSON {
		return s.json(g)
	}
	s.printf("%s is open: start comanda on it\n", s.show(g.From))
	if g.Epoch {
		s.printf("that start begins an epoch (see `comanda help backup`)\n")
	}
	switch {
	case g.Epoch && !g.Emptied:
		s.printf("the target must never run again\n")
	case g.Emptied:
		s.printf("the target was emptied and stays closed: remove it, or move again\n")
	default:
		s.printf("the target was not touched: remove it if it holds rows of this move\n")
	}
	return nil
}

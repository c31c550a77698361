package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"comanda/handlers/settings"
	"comanda/handlers/text/terminal"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/views"
	"comanda/store/wake"
)

type watchCmd struct {
	fileFlag
	Since *int64 `placeholder:"SEQ" help:"Start after this sequence number instead of now. 0 starts with the oldest change that is kept."`
	JSON  bool   `name:"json" help:"Print one JSON object a line."`
}

// How often watch asks for commits, and how often it reads the file without one, to notice that the file was taken away.
const (
	watchEvery = 100 * time.Millisecond
	watchIdle  = 5 * time.Second
)

// errNobodyReads says that the reader of the output has gone.
var errNobodyReads = errors.New("nobody reads")

// Run prints each change at once. It ends with its context, or when its reader has gone; neither is an error.
func (c *watchCmd) Run(s *session) error {
	since := int64(-1)
	if c.Since != nil {
		if since = *c.Since; since < 0 {
			return settings.Usage(fmt.Errorf("--since must be 0 or the seq of a line, not %d", since))
		}
	}
	OutliveReaders()
	return s.withFile(c.DB, func(db *store.DB) error {
		err := c.follow(s, db, since)
		if s.ctx.Err() != nil || errors.Is(err, errNobodyReads) {
			return nil
		}
		return err
	})
}

func (c *watchCmd) follow(s *session, database *store.DB, since int64) error {
	_, err := database.Listen(s.ctx, watchEvery) // before the first read, so that nothing comes between
	if err != nil {
		return err
	}
	f, err := database.Views.Follow(s.ctx, since)
	if err != nil {
		return err
	}
	database.Jobs().Run(s.ctx, wake.Job{Others: wake.AtOnce, Do: func(ctx context.Context, _ wake.Cause) wake.Next {
		began := time.Now()
		failure := f.Next(ctx, func(changes []views.Change) error { return c.print(s, changes) })
		if failure != nil && !errors.Is(failure, db.ErrTooLong) && !errors.Is(failure, db.ErrBusy) {
			err = failure
			return wake.End()
		}
		// Reading a long rail takes time, so the pause is ten times as long.
		return wake.Poll(watchIdle).NotBefore(min(10*time.Since(began), watchIdle))
	}})
	return err
}

// print writes all lines of a sequence number at once, so that a reader that is cut off can go on after its last line.
func (c *watchCmd) print(s *session, changes []views.Change) error {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	for _, one := range changes {
		if c.JSON {
			if err := e.Encode(one); err != nil {
				return fmt.Errorf("a change can't be written as JSON: %w", err)
			}
			continue
		}
		about := one.OrderID
		if about == "" {
			about = "-"
		}
		fmt.Fprintf(&b, "%d  %s  %-12s %s  %s\n", one.Seq, instant(one.At), one.Kind, terminal.Visible(about, true), terminal.Visible(one.Text, true))
	}
	_, err := s.program.Stdout.Write(terminal.VisibleJSON(b.Bytes(), s.program.Terminal))
	if isBrokenPipe(err) {
		return errNobodyReads
	}
	if err != nil {
		return fmt.Errorf("a change can't be written: %w", err)
	}
	return nil
}

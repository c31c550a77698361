package cli

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"comanda/handlers/acts"
	"comanda/handlers/settings"
	"comanda/handlers/text/terminal"
	"comanda/store"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/platform"
	"comanda/store/runs"
	"comanda/store/shop"
)

// The ways in which a PostgreSQL database does the jobs that comanda does for a file.
const (
	usePgDump    = "back the database up with pg_dump"
	usePgRestore = "stop every comanda and load the dump into a new database with pg_restore; the next start begins an epoch"
)

type backupCmd struct {
	File   string `arg:"" help:"The new file. Without --whole, its manifest goes beside it."`
	Whole  bool   `env:"-" help:"Add the settings and their secrets, and encrypt it all for the recovery key."`
	NewKey string `env:"-" placeholder:"FILE" help:"With --whole: first make a new recovery key, and save it in this new file."`

	ReplaceKey bool `env:"-" help:"With --new-key: replace the recovery key that this box has. Later backups do not open with the old one."`
	fileFlag
	jsonFlag
}

func (c *backupCmd) Run(s *session) error {
	if err := settings.NeedsFile(c.DB, "backup", usePgDump); err != nil {
		return err
	}
	if st, err := os.Stat(c.File); err == nil && st.IsDir() {
		return settings.Usage(fmt.Errorf("%s is a directory: name a new file in it", c.File))
	}
	if c.ReplaceKey && c.NewKey == "" {
		return settings.Usage(errors.New("--replace-key needs --new-key, with the file for the new key"))
	}
	opt, done := s.withProgress()
	defer done()
	if c.Whole {
		return c.whole(s, opt)
	} else if c.NewKey != "" {
		return settings.Usage(errors.New("--new-key needs --whole: only a whole backup is encrypted"))
	}
	m, err := backup.Backup(s.ctx, c.DB, c.File, opt)
	switch {
	case err != nil && !errors.Is(err, backup.ErrFindings):
	case c.JSON:
		err = errors.Join(err, s.json(m))
	case err == nil:
		s.printf("backup %s: %s, %d KiB, verified\n", s.show(m.File), s.contents(c.DB, m.Orders, m.Shop), m.Bytes>>10)
	}
	return err
}

// contents says what a backup holds.
func (s *session) contents(database string, orders int64, shopName string) string {
	if orders == 0 && !s.hasShop(database, s.file) {
		return "the database"
	}
	return fmt.Sprintf("%s of the shop %q", plural(int(orders), "order"), shopName)
}

// withProgress returns options that tell of long work on stderr, once a second, until done is called.
func (s *session) withProgress() (opt db.Options, done func()) {
	work, ended := make(chan string), make(chan struct{})
	go func() {
		defer close(ended)
		began, tick := time.Now(), time.Tick(time.Second)
		for doing, more := "beginning", true; more; {
			select {
			case doing, more = <-work:
			case <-tick:
				fmt.Fprintf(s.program.Stderr, "%s (%s)\n", terminal.Visible(doing, true), time.Since(began).Round(time.Second))
			}
		}
	}()
	opt = s.onDisk(db.Options{Progress: func(doing string) { work <- doing }})
	if opt.Synchronised == nil {
		opt.Synchronised = platform.ClockSynchronised
	}
	return opt, func() { close(work); <-ended }
}

type restoreCmd struct {
	File     string `arg:"" optional:"" help:"A backup, any other copy of the file, or a dump."`
	CaughtUp bool   `env:"-" help:"Without FILE: end a restore or a failover, once all senders have sent again what was lost. If refunds wait, it only lists them. New tickets, and new orders without a time, are then carried out as usual."`
	Yes      bool   `env:"-" help:"With --caught-up: send the refunds that wait. First settle those that you no longer owe."`
	Moved    bool   `env:"-" help:"Without FILE: confirm that the database was only moved, as to another disk or volume, and that the original has not run since. For an older copy, give --adopt."`
	KeyFile  string `placeholder:"FILE" help:"The file with the recovery key, for a whole backup."`
	settings.HomeConfig
	fileFlag
	jsonFlag
}

func (c *restoreCmd) Run(s *session) error {
	switch {
	case c.Yes && !c.CaughtUp:
		return settings.Usage(errors.New("--yes belongs to --caught-up"))
	case c.Moved:
		return c.confirmMove(s)
	case c.CaughtUp && (c.File != "" || c.Adopt):
		return settings.Usage(errors.New("--caught-up stands alone: give it later, when the senders have repeated their old orders"))
	case db.IsURL(c.DB) && (c.File != "" || (!c.CaughtUp && !c.Adopt)):
		return settings.NeedsFile(c.DB, "restore FILE", usePgRestore)
	case c.File == "" && !c.CaughtUp && !c.Adopt:
		return settings.Usage(errors.New("name the backup: `comanda restore FILE`"))
	case c.CaughtUp:
		return c.catchUp(s)
	case c.File == "":
		return c.afterwards(s)
	}
	opt, done := s.withProgress()
	defer done()
	request := backup.RestoreRequest{From: c.File, To: c.DB, Machine: s.machine(c.Machine), Adopt: c.Adopt, Who: who()}
	if isWhole(c.File) {
		return c.whole(s, request, opt)
	}
	r, err := store.Restore(s.ctx, request, opt)
	if err != nil {
		return err
	}
	if c.JSON {
		return s.json(r)
	}
	c.report(s, r)
	return nil
}

// report prints a restoration, and further lines among its own.
func (c *restoreCmd) report(s *session, r backup.Restoration, more ...string) {
	s.printf("restored %s: %s, checked; epoch %d begins\n", s.show(r.File), s.contents(c.DB, r.Orders, r.Shop), r.Epoch.Number)
	say := func(when bool, text string) {
		if when {
			s.printf("- %s\n", s.show(onFile(text, c.DB)))
		}
	}
	say(!r.Manifest, "the copy has no manifest, so its age is taken from its newest rows")
	gap := "this file does not know what happened from " + inUTC(r.Epoch.KnownAt) + " to " + inUTC(r.Epoch.BeganAt)
	hasShop := r.Orders > 0 || r.Forgotten > 0 || s.hasShop(c.DB, s.file)
	switch {
	case r.OnlyTill:
		say(true, gap)
	case hasShop:
		say(true, r.Epoch.Summary())
		holdsUndated := c.holdsUndated(s)
		say(!holdsUndated, "wait for the senders: "+outbox.EarlyCatchUp)
		say(holdsUndated, undatedRefundsWait)
	default:
		say(true, gap+". Tickets that may have been sent then are looked up or need attention. So are new tickets, until your "+
			"applications have added the lost ones again and you run `comanda restore --caught-up`")
	}
	say(r.InDoubt > 0, "perhaps sent since the backup: "+plural(r.InDoubt, "ticket"))
	lostWebhooks := c.lostWebhooks(s)
	say(lostWebhooks != "", lostWebhooks)
	waitingRuns := c.waitingRuns(s)
	say(waitingRuns != "", waitingRuns)
	say(c.hasRuns(s), "signals, cancellations and reruns since the backup may be lost: send the signals and cancellations again before --caught-up. "+
		"A run that shows as failed may have been rerun, so ask its services before you rerun it or finish it by hand")
	say(r.NoFile == "" && !r.KnowsRuns, "the replaced file may lack some of what has happened since the backup, as an older copy does, so the differences may be incomplete")
	say(c.hasRuns(s) && !r.KnowsRuns, "if you have deployed a workflow since the backup, start comanda with today's settings and not with the backup's: "+
		"otherwise a step that was renamed happens a second time")
	say(r.Access.Changes > 0, "users and tokens stay as they were before the restore: "+plural(r.Access.Changes, "change")+" since the backup")
	say(r.Access.NewerKey, "the newer recovery key stays in use")
	say(len(r.Access.Users) > 0, "these users work as in the backup, with their passwords of then; remove any that have left"+firstIDs(r.Access.Users))
	say(len(r.Access.Tokens) > 0, "these tokens work as in the backup; revoke any that were revoked since"+firstIDs(r.Access.Tokens))
	say(r.NoFile != "", "what `comanda forget` has erased since the backup is back: erase it again")
	say(r.Erased > 0, "what `comanda forget` has erased since the backup is erased again, as far as it has ended there")
	pauses := c.pauses(s)
	say(pauses != "", pauses)
	say(r.Till, "the till's sales, returns, payments and closings since the backup are lost, and so are changes to articles and stock. "+
		"First enter the sales on account and the payments again from your paper, and only then count the drawers and the shelves. "+
		"New receipts get a new series")
	say(r.OnlyTill, "the console's page Attention leads through these steps; without it, end them with `comanda restore --caught-up`")
	say(r.Replaced != "", "the file that was there is now "+r.Replaced)
	say(r.Interim, "that file is the shop that was begun anew meanwhile: keep it, and enter its trade again from the console's page /restore/interim")
	say(r.ReplacedWAL != "", "the -wal that was there is now "+r.ReplacedWAL)
	say(r.Forgotten > 0, "that file has "+plural(int(r.Forgotten), "order")+" more"+firstIDs(r.ForgottenIDs))
	say(len(r.Closed) > 0, "undone, discarded or paid another way in that file, and so not sent: "+r.Closed.Total()+firstIDs(keysOf(r.Closed)))
	say(r.Unread != "", "that file could not be read to its end ("+r.Unread+"): before --caught-up, settle the refunds that were closed since the backup")
	say(len(r.Differences) > 0, "the replaced file knew better: "+acts.English.CountDifferences(r.Differences)+"; see `comanda differences list`")
	uncompared := acts.English.Uncompared(r.Compared)
	say(uncompared != "", uncompared)
	for _, line := range more {
		say(true, line)
	}
	say(r.Loss != "", r.Loss)
	say(r.Held, outbox.OnHold)
	say(r.Foreign && !r.Held, outbox.NotAdopted)
	say(c.Adopt, outbox.OldBoxOff)
}

const undatedRefundsWait = "orders may have been lost without a trace, so the refund of each order that carries no time waits until a person confirms it, " +
	"until 90 days after --caught-up. New orders that carry their time are not held"

// holdsUndated reads the restored file, like waitingRuns.
func (c *restoreCmd) holdsUndated(s *session) (holds bool) {
	_ = s.view(c.DB, "", func(tx *outbox.Tx) (err error) {
		holds, err = shop.In(tx).HoldsUndatedRefunds()
		return err
	})
	return holds
}

// hasRuns reads the restored file, like waitingRuns.
func (c *restoreCmd) hasRuns(s *session) (has bool) {
	_ = s.view(c.DB, "", func(tx *outbox.Tx) error {
		counts, err := runs.In(tx).RunCounts()
		has = len(counts) > 0
		return err
	})
	return has
}

// waitingRuns reads the restored file. The restore has succeeded by now, so a failure only leaves the line out.
func (c *restoreCmd) waitingRuns(s *session) (text string) {
	_ = s.view(c.DB, "", func(tx *outbox.Tx) (err error) {
		text, err = restoredRunsText(tx)
		return err
	})
	return text
}

// lostWebhooks names the sources with tickets, or is "". Their senders got a 200 for the webhooks that the database has lost, and
// repeat none by themselves. The settings may not be in place yet, so the restored database is asked too.
func (c *restoreCmd) lostWebhooks(s *session) string {
	inSettings, withTickets := s.sourceNames(c.fileFlag)
	var names []string
	_ = s.view(c.DB, "", func(tx *outbox.Tx) error { // the restore has succeeded, so a failure only leaves the line out
		sources, err := acts.AllSources(tx, inSettings, withTickets)
		for _, source := range sources {
			if source.AddsTickets {
				names = append(names, source.Name)
			}
		}
		return err
	})
	if len(names) == 0 {
		return ""
	}
	return "before --caught-up, have these sources send their webhooks since the backup again, or those tickets and signals are lost: " +
		strings.Join(names, ", ")
}

func inUTC(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.RFC3339) }

func keysOf(refunds backup.GapRefunds) (keys []string) {
	for _, r := range refunds {
		keys = append(keys, r.Key)
	}
	return keys
}

// firstIDs ends a line that counts or names some things of a restore.
func firstIDs(ids []string) string {
	const shown = 100
	switch {
	case len(ids) == 0:
		return ""
	case len(ids) > shown:
		return ": " + strings.Join(ids[:shown], ", ") + ", …, " + ids[len(ids)-1]
	}
	return ": " + strings.Join(ids, ", ")
}

// upgradeDump upgrades a PostgreSQL database that was loaded from an earlier release's dump. The plan refuses an empty one.
func (c *restoreCmd) upgradeDump(s *session) error {
	opt, done := s.withProgress()
	defer done()
	plan, err := store.PlanUpgrade(s.ctx, c.DB, opt)
	if err != nil {
		return err
	}
	if len(plan.Steps) == 0 {
		return nil
	}
	return s.openToUpgrade(c.DB, opt, func(*store.DB) error { return nil })
}

// confirmMove is restore --moved.
func (c *restoreCmd) confirmMove(s *session) error {
	if c.File != "" || c.Adopt || c.CaughtUp {
		return settings.Usage(errors.New("--moved stands alone: it says that nothing was restored"))
	}
	if db.IsURL(c.DB) {
		return settings.NeedsFile(c.DB, "restore --moved", "leave it out")
	}
	var found outbox.Arrival
	err := s.update(c.DB, func(tx *outbox.Tx) (err error) {
		found, err = tx.ConfirmMove(s.machine(c.Machine), who())
		return err
	})
	if err != nil {
		return err
	}
	says := "there was no move to confirm"
	switch {
	case found.Held:
		return settings.Usage(errors.New(outbox.OnHold))
	case found.Foreign:
		return settings.Usage(errors.New("this file comes from another machine: give --machine as for serve, or run `comanda restore --adopt`; " + outbox.OldBoxOff))
	case found.Copied:
		return settings.Usage(errors.New("this file is a backup, an older copy or a copy of a file in use, so it counts as restored: start comanda, and catch up"))
	case found.Unconfirmed:
		says = "the file counts as moved: restart comanda, and never start the original again"
	}
	if c.JSON {
		return s.json(map[string]any{"ok": true, "detail": says})
	}
	s.printf("%s\n", says)
	return nil
}

// afterwards is restore --adopt without a file.
func (c *restoreCmd) afterwards(s *session) error {
	if db.IsURL(c.DB) {
		if err := c.upgradeDump(s); err != nil {
			return err
		}
	}
	var says string
	err := s.update(c.DB, func(tx *outbox.Tx) error {
		if db.IsURL(c.DB) {
			says = "an epoch begins: start comanda, have the senders repeat the orders that the database lacks, then run `comanda restore --caught-up`; the old database must stay off"
			return tx.Adopt("", who())
		}
		if c.Machine != "" {
			says = fmt.Sprintf("the file belongs to the machine %q: restart comanda there, and catch up as after a restore; %s", c.Machine, outbox.OldBoxOff)
			return tx.Adopt(s.machine(c.Machine), who())
		}
		says = "the file belongs to the machine that starts it next: restart comanda here, and catch up as after a restore; " + outbox.OldBoxOff
		return tx.Adopt("", who())
	})
	if err != nil {
		return err
	}
	says = strings.TrimSuffix(says+"; "+c.lostWebhooks(s), "; ")
	if c.JSON {
		return s.json(restoreResult(says, backup.GapRefunds{}))
	}
	s.printf("%s\n", says)
	return nil
}

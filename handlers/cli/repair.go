package cli

import (
	"fmt"
	"slices"
	"strings"

	"comanda/handlers/ops/recovery"
	"comanda/handlers/settings"
	"comanda/store/repair"
)

type repairCmd struct {
	Yes bool `env:"-" help:"Put the repaired file in the damaged one's place. The damaged file is kept."`
	langFlag
	fileFlag
	jsonFlag
}

func (c *repairCmd) Run(s *session) error {
	if err := settings.NeedsFile(c.DB, "repair", usePgRestore); err != nil {
		return err
	}
	words, err := Speak(c.Lang)
	if err != nil {
		return err
	}
	opt, done := s.withProgress()
	defer done()
	command := recovery.RepairCommand{DB: c.DB, Who: who(), Install: c.Yes}
	if s.file != nil {
		command.SettingsFile = s.file.Path
		if dir, isSet := s.file.Settings["backup-dir"]; isSet {
			command.BackupDir = dir.Text()
		}
	}
	report, err := command.Run(s.ctx, opt)
	if err != nil {
		return err
	}
	if c.JSON {
		return s.json(report)
	}
	c.report(s, words, report)
	if report.Replaced != "" {
		s.printf("%s\n", s.show(words.Text("repair.installed", "Kept", report.Replaced)))
		return nil
	}
	s.printf("%s\n", s.show(previewText(words, report, command.NewestBackup(report.Shop))))
	return nil
}

func (c *repairCmd) report(s *session, words Words, r repair.Report) {
	s.printf("%s\n", s.show(words.Text("repair.found", "File", r.File, "Shop", r.Shop, "Orders", r.Orders, "Pages", r.BrokenPages)))
	say := func(when bool, text string) {
		if when {
			s.printf("- %s\n", s.show(onFile(text, c.DB)))
		}
	}
	say(r.Whole, words.Text("repair.whole"))
	say(r.NewestLost, words.Text("repair.newest"))
	if len(r.Losses) > 0 {
		s.printf("- %s\n", s.show(goneText(words, r.Losses)))
	}
	for _, l := range r.Losses { // their names are users' text, so they don't pass through onFile
		s.printf("- %s\n", s.show(lossText(words, l)))
	}
	say(len(r.Recounted) > 0, words.Text("repair.recounted", "Tables", strings.Join(r.Recounted, ", ")))
	say(!r.Whole, words.Text("repair.epoch", "Tickets", r.InDoubt))
	say(r.Money, words.Text("repair.money"))
	say(r.Unnamed, words.Text("repair.unnamed"))
	closed := closedGuardTexts(words)
	for _, guard := range r.Closed {
		say(closed[guard] != "", closed[guard])
	}
	say(r.Held, words.Text("repair.held"))
	say(len(r.Findings) > 0, words.Text("repair.findings"))
}

// previewText helps to choose between the repair and a backup, which may be nil.
func previewText(words Words, r repair.Report, backup *recovery.Found) string {
	switch {
	case r.Whole:
		return words.Text("repair.preview-whole")
	case backup == nil:
		return words.Text("repair.preview")
	}
	return words.Text("repair.preview-backup", "Backup", backup.Path, "At", inUTC(backup.MadeAt.UnixMilli()))
}

// goneRows is how many rows could be neither read nor made again, at the least.
func goneRows(l repair.Loss) int64 { return max(0, l.Rows-l.Rebuilt) }

func hasChangedRows(l repair.Loss) bool { return l.Rebuilt+l.Dropped+l.Suspect > 0 || l.Emptied }

// goneText sums up the rows that are gone for good, before the details of each table.
func goneText(words Words, losses []repair.Loss) string {
	var tables []string
	for _, l := range losses {
		if goneRows(l) > 0 {
			tables = append(tables, fmt.Sprintf("%s (%d)", l.Table, goneRows(l)))
		}
	}
	mayBeMore := slices.ContainsFunc(losses, func(l repair.Loss) bool { return !l.Exact })
	switch {
	case len(tables) > 0 && mayBeMore:
		return words.Text("repair.gone-at-least", "Tables", strings.Join(tables, ", "))
	case len(tables) > 0:
		return words.Text("repair.gone", "Tables", strings.Join(tables, ", "))
	case slices.ContainsFunc(losses, hasChangedRows):
		return words.Text("repair.changed")
	}
	return words.Text("repair.gone-none-known")
}

func lossText(words Words, l repair.Loss) string {
	var parts []string
	add := func(when bool, text string) {
		if when {
			parts = append(parts, text)
		}
	}
	gone := goneRows(l)
	add(l.Exact && gone > 0, words.Text("repair.lost", "Rows", gone))
	add(!l.Exact && gone > 0, words.Text("repair.lost-at-least", "Rows", gone))
	add(l.Exact && gone == 0 && !hasChangedRows(l), words.Text("repair.lost-none"))
	add(l.Emptied, words.Text("repair.emptied", "Table", l.Table))
	add(!l.Exact && gone == 0 && !l.Emptied, words.Text("repair.lost-unknown"))
	add(l.Rebuilt > 0, words.Text("repair.rebuilt", "Rows", l.Rebuilt))
	add(l.Rebuilt > 0 && l.Table == "outbox", words.Text("repair.tickets"))
	add(l.Dropped > 0, words.Text("repair.dropped", "Rows", l.Dropped))
	add(l.Suspect > 0, words.Text("repair.suspect", "Rows", l.Suspect))
	names := strings.Join(l.Names, ", ")
	if int64(len(l.Names)) < l.Rows && l.Table != "till_journal" { // its names are ranges
		names += ", …"
	}
	add(len(l.Names) > 0, words.Text("repair.names", "Names", names))
	return l.Table + ": " + strings.Join(parts, "; ")
}

// closedGuardTexts has no text for "machine", of which the hold tells.
func closedGuardTexts(words Words) map[string]string {
	return map[string]string{
		"users":   words.Text("repair.closed.users"),
		"tokens":  words.Text("repair.closed.tokens"),
		"relay":   words.Text("repair.closed.relay"),
		"targets": words.Text("repair.closed.targets"),
		"credit":  words.Text("repair.closed.credit"),
		"set_up":  words.Text("repair.closed.set-up"),
		"sources": words.Text("repair.closed.sources"),
		"pruning": words.Text("repair.closed.pruning"),
	}
}

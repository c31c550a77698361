package cli

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"comanda/handlers/access/certificate"
	"comanda/handlers/settings"
	"comanda/handlers/shop/uses"
	"comanda/schema/health"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/doctor"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/views"
)

type doctorCmd struct {
	fileFlag
	AcceptLoss bool   `env:"-" help:"Take work again although the database has lost confirmed data. comanda then takes the same care as after a restore."`
	Machine    string `placeholder:"NAME" help:"A fixed name for this machine. Give one where the system's id changes, as in a container."`
	SQL        bool   `name:"sql" help:"Show the query of every check. A check that finds something wrong always shows its query."`
	settings.TLSFlags
	jsonFlag
}

func (c *doctorCmd) Run(s *session) error {
	if c.AcceptLoss {
		return c.acceptLoss(s)
	}
	ofWire, err := c.checkCertificate(s.now())
	if err != nil {
		return err
	}
	checks, err := store.Examine(s.ctx, c.DB, s.machine(c.Machine), s.onDisk(db.Options{MustExist: true}))
	if err != nil {
		return err
	}
	var troubles health.List // they need a person and say nothing against the database, so they count as no check
	var used uses.Set
	c.read(s, func(tx *outbox.Tx) error {
		used, _ = uses.Read(tx, s.program.LedgerTypes) // if they can't be read, the settings decide
		differences, differencesErr := checkDifferences(tx)
		definitions, definitionsErr := checkDefinitions(tx)
		checks = slices.Concat(checks, differences, definitions)
		all, err := views.In(tx).Problems()
		troubles = all.AtLeast(health.Warning)
		return errors.Join(differencesErr, definitionsErr, err)
	})
	checks = append(checks, c.checkAPIs(s)...)
	if !c.JSON && isOutboxOnly(used, s.file) { // programs may rely on every check and its name
		checks = withoutShop(checks)
	}
	report := doctorReport{Checks: append(checks, ofWire...)}
	var wrong []string
	for _, check := range checks {
		switch check.Level {
		case doctor.LevelWrong:
			wrong = append(wrong, check.Name)
		case doctor.LevelWarning:
			report.Warnings++
		}
	}
	report.Wrong, report.OK = len(wrong), len(wrong) == 0
	if c.JSON {
		err = s.json(report)
	} else {
		c.print(s, report, troubles)
	}
	if err == nil && !report.OK {
		return fmt.Errorf("doctor found something wrong with %s (%s): the report says what to do", db.Redact(c.DB), strings.Join(wrong, "; "))
	}
	return err
}

// withoutShop returns the checks as an outbox without a shop sees them.
func withoutShop(checks []doctor.Check) []doctor.Check {
	checks = slices.DeleteFunc(checks, doctor.Check.OnlyForShop)
	for i, c := range checks {
		if c.Code == "name_in_keys" {
			checks[i].Name = "name in idempotency keys"
		}
	}
	return checks
}

// acceptLoss also takes an older or a restored file, since a backup may be either.
func (c *doctorCmd) acceptLoss(s *session) error {
	return s.open(c.DB, db.Options{MustExist: db.IsURL(c.DB) || !exists(c.DB)}, func(db *store.DB) error {
		if err := db.Backups.AcceptLoss(s.ctx, who()); err != nil {
			return err
		}
		if c.JSON {
			return s.json(map[string]bool{"ok": true})
		}
		s.printf("%s takes work again\n", s.show(db.Path()))
		return nil
	})
}

type doctorReport struct {
	OK       bool           `json:"ok"` // nothing is wrong; warnings may be there
	Wrong    int            `json:"wrong"`
	Warnings int            `json:"warnings"`
	Checks   []doctor.Check `json:"checks"`
}

// print lists each check with its answer and what to do, and then the summary.
func (c *doctorCmd) print(s *session, r doctorReport, troubles health.List) {
	for _, check := range r.Checks {
		s.printf("%-8s %s: %s\n", check.Level, s.show(check.Name), s.show(check.Answer))
		if check.SQL != "" && (c.SQL || check.Level == doctor.LevelWrong) {
			s.printf("         %s\n", s.show(strings.Join(strings.Fields(check.SQL), " ")))
		}
		if check.Detail != "" {
			s.printf("         → %s\n", s.show(onFile(check.Detail, c.DB)))
		}
	}
	s.printf("\n")
	for _, t := range troubles {
		s.printf("%s: %s\n", s.show(t.Cause()), s.show(t.String()))
	}
	s.printf("%s: %d wrong, %s\n", plural(len(r.Checks), "check"), r.Wrong, plural(r.Warnings, "warning"))
}

// read drops its error, since the checks have reported a database that can't be read.
func (c *doctorCmd) read(s *session, fn func(*outbox.Tx) error) {
	options := db.Options{MustExist: true}
	if db.IsURL(c.DB) {
		options.Synchronous = "OFF" // a server that does not sync is a finding of the checks, and no reason to stay out
	}
	_ = s.open(c.DB, options, func(db *store.DB) error { return db.View(s.ctx, fn) })
}

// checkDefinitions has a warning for each workflow whose runs have an old definition.
func checkDefinitions(tx *outbox.Tx) (all []doctor.Check, err error) {
	counts, err := runs.In(tx).CountOldDefinitions()
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		all = append(all, doctor.Check{Code: "old_definition", Name: "workflow " + name, Level: doctor.LevelWarning,
			Answer: "an old definition in " + plural(int(counts[name]), "unfinished run"),
			Detail: fmt.Sprintf("`comanda runs refresh --workflow %s` gives today's to those that fit, and the others finish with their own", name)})
	}
	return all, err
}

// checkCertificate is doctor's check of the certificate, if there is to be one.
func (c *doctorCmd) checkCertificate(now time.Time) ([]doctor.Check, error) {
	files, err := c.TLSFlags.Files()
	if err != nil || files.Cert == "" {
		return nil, err
	}
	pair, err := certificate.Open(files.Cert, files.Key)
	if err != nil {
		return []doctor.Check{{Name: "certificate", Level: doctor.LevelWrong, Answer: err.Error()}}, nil
	}
	check := doctor.Check{Name: "certificate", Level: doctor.LevelOK, Answer: "good until " + pair.Until().UTC().Format("2006-01-02 15:04 UTC")}
	if troubles := pair.Problems(now); len(troubles) > 0 {
		check.Level, check.Detail = doctor.LevelWarning, troubles.String()
	}
	return []doctor.Check{check}, nil
}

// checkAPIs names the version of each vendor's API, and warns before it ends.
func (c *doctorCmd) checkAPIs(s *session) (all []doctor.Check) {
	for _, r := range settings.APIVersions(s.ctx, s.file, c.DB, s.onDisk(db.Options{}), s.now()) {
		check := doctor.Check{Name: "API version of " + r.Of, Level: doctor.LevelOK, Answer: r.Summary(), Detail: r.Warning}
		if r.Warning != "" {
			check.Level = doctor.LevelWarning
		}
		all = append(all, check)
	}
	return all
}

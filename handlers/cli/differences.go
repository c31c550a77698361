package cli

import (
	"errors"
	"fmt"
	"strings"

	"comanda/handlers/acts"
	"comanda/handlers/settings"
	"comanda/store"
	"comanda/store/doctor"
	"comanda/store/outbox"
)

type differencesCmd struct {
	List    differencesListCmd    `cmd:"" help:"List the open differences, each with what the replaced file knew."`
	Enter   differencesEnterCmd   `cmd:"" help:"Enter a movement of money again. It counts once, and no money is sent."`
	Dismiss differencesDismissCmd `cmd:"" help:"Close a difference without entering it."`
}

type differencesListCmd struct {
	Kind outbox.DifferenceKind `env:"-" placeholder:"KIND" help:"List only one kind: movement, decision, run, rerun, ticket, unread, unfinished, erased, limit, sale or act."`
	fileFlag
	jsonFlag
}

func (c *differencesListCmd) Run(s *session) error {
	if err := acts.CheckDifferenceKind(c.Kind); err != nil {
		return settings.Usage(err)
	}
	out := newStream(s, c.JSON, []string{"NUMBER", "KIND", "AT", "IN THE REPLACED FILE", "NEXT"}, func(d acts.Difference) []string {
		at := "-"
		if d.At != 0 {
			at = inUTC(d.At)
		}
		return []string{fmt.Sprint(d.ID), string(d.Kind), at, d.Text, onFile(nextStep(d), c.DB)}
	})
	next := func(tx *outbox.Tx, last acts.Difference) ([]acts.Difference, error) {
		return acts.Differences(tx, c.Kind, last.ID, page)
	}
	if err := s.withFile(c.DB, func(db *store.DB) error { return eachRow(s, db, out.add, next) }); err != nil {
		return err
	}
	return out.end("there are no such differences")
}

func nextStep(d acts.Difference) string {
	arguments := d.Command()
	if arguments == nil {
		return "it has not arrived again"
	}
	for i, argument := range arguments {
		arguments[i] = shellQuote(argument)
	}
	return "`comanda " + strings.Join(arguments, " ") + "`"
}

type differencesEnterCmd struct {
	Number int64 `arg:"" help:"The difference, as differences list has it."`
	fileFlag
	jsonFlag
}

func (c *differencesEnterCmd) Run(s *session) error {
	return s.actOnDifferences(c.DB, c.JSON, func(tx *outbox.Tx) (acts.DifferenceReport, error) { return acts.EnterAgain(tx, c.Number, who()) })
}

type differencesDismissCmd struct {
	Number *int64                `arg:"" optional:"" help:"The difference, as differences list has it."`
	Reason string                `env:"-" placeholder:"TEXT" help:"Why. A difference that holds something back needs one."`
	All    bool                  `env:"-" help:"Dismiss all that are only listed: the kinds act, sale, limit, erased, unfinished and unread."`
	Kind   outbox.DifferenceKind `env:"-" placeholder:"KIND" help:"With --all: only one of those kinds."`
	fileFlag
	jsonFlag
}

func (c *differencesDismissCmd) Run(s *session) error {
	switch {
	case c.All == (c.Number != nil):
		return settings.Usage(errors.New("give either the number of a difference, or --all"))
	case c.Kind != "" && !c.All:
		return settings.Usage(errors.New("--kind needs --all"))
	case c.Reason != "" && c.All:
		return settings.Usage(errors.New("--reason needs the number of a difference"))
	}
	return s.actOnDifferences(c.DB, c.JSON, func(tx *outbox.Tx) (acts.DifferenceReport, error) {
		if c.All {
			return acts.DismissListed(tx, c.Kind, who())
		}
		return acts.DismissDifference(tx, *c.Number, who(), c.Reason)
	})
}

func (s *session) actOnDifferences(file string, asJSON bool, act func(*outbox.Tx) (acts.DifferenceReport, error)) error {
	var report acts.DifferenceReport
	err := s.update(file, func(tx *outbox.Tx) (err error) {
		report, err = act(tx)
		return err
	})
	if _, isProblem := errors.AsType[acts.Problem](err); isProblem {
		return settings.Usage(err)
	}
	if err != nil {
		return err
	}
	if asJSON {
		return s.json(report)
	}
	s.printf("%s\n", report.Text)
	return nil
}

// mostDifferencesChecked is how many differences of each kind the doctor names.
const mostDifferencesChecked = 10

// checkDifferences has a warning for each kind with open differences.
func checkDifferences(tx *outbox.Tx) (all []doctor.Check, err error) {
	counts, err := tx.CountDifferences()
	if err != nil {
		return nil, err
	}
	for _, kind := range outbox.DifferenceKinds {
		if counts[kind] == 0 {
			continue
		}
		first, err := acts.Differences(tx, kind, 0, mostDifferencesChecked)
		if err != nil {
			return nil, err
		}
		var lines []string
		for _, d := range first {
			lines = append(lines, d.Text+": "+nextStep(d))
		}
		if more := counts[kind] - int64(len(first)); more > 0 {
			lines = append(lines, fmt.Sprintf("and %d more: `comanda differences list --kind %s`", more, kind))
		}
		all = append(all, doctor.Check{Code: "differences", Name: "the replaced file knew better", Level: doctor.LevelWarning,
			Answer: acts.English.CountDifferences(outbox.DifferenceCounts{kind: counts[kind]}), Detail: strings.Join(lines, "; ")})
	}
	return all, nil
}

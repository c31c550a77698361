package cli

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"comanda/handlers/settings"
	"comanda/store/login"
	"comanda/store/outbox"
)

// limitFlags make a user or a token limited.
type limitFlags struct {
	Tickets []string `env:"-" placeholder:"TYPE" help:"In place of a role: it can only add tickets of these effects and workflows, and read and cancel their runs."`
	Signals []string `env:"-" placeholder:"NAME" help:"In place of a role: it can only send these signals, and read the runs that take them."`
}

// limitName fits the name of every effect, workflow and signal.
var limitName = regexp.MustCompile(`^[a-z][a-z0-9._-]{0,99}$`)

// limits is nil without these flags.
func (f limitFlags) limits(role string) (*login.Limits, error) {
	if f.Tickets == nil && f.Signals == nil {
		return nil, nil
	}
	if role != "" {
		return nil, settings.Usage(errors.New("--tickets and --signals stand in place of a role: leave out --role"))
	}
	if len(f.Tickets)+len(f.Signals) == 0 {
		return nil, settings.Usage(errors.New("--tickets and --signals need a name each"))
	}
	for _, name := range f.Tickets {
		if strings.HasPrefix(name, "comanda.") {
			return nil, settings.Usage(fmt.Errorf("--tickets can't take %.50q: name signals with --signals; a workflow's name covers its cancellation", name))
		}
		if !outbox.IsOwnEffect(name) { // refunds and stock have roles of their own
			return nil, settings.Usage(fmt.Errorf("--tickets can't take %.50q, which is a shop's effect", name))
		}
	}
	for _, name := range slices.Concat(f.Tickets, f.Signals) {
		if !limitName.MatchString(name) {
			return nil, settings.Usage(fmt.Errorf("%.50q is no name of a ticket type or a signal: write them in lower case, between commas", name))
		}
	}
	sorted := func(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }
	return &login.Limits{Tickets: sorted(f.Tickets), Signals: sorted(f.Signals)}, nil
}

package cli

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"comanda/handlers/acts"
	"comanda/handlers/settings"
	"comanda/store/outbox"
	"comanda/store/shop"
)

type sourceListCmd struct {
	Name  string `arg:"" optional:"" help:"List the messages of this source, newest first."`
	State string `placeholder:"STATE" help:"List the messages in this state: waiting, decided, known, skipped, held, gone, news, split, aside or closed."`
	rowLimit
	fileFlag
	jsonFlag
}

// Run lists the sources; with a name or a state it lists deliveries.
func (c *sourceListCmd) Run(s *session) error {
	if err := errors.Join(checkState(c.State), c.check()); err != nil {
		return err
	}
	if c.Name != "" || c.State != "" {
		return s.deliveryList(c)
	}
	var rows []acts.Source
	names, withTickets := s.sourceNames(c.fileFlag)
	err := s.view(c.DB, "", func(tx *outbox.Tx) (err error) {
		rows, err = acts.AllSources(tx, names, withTickets)
		return err
	})
	switch {
	case err != nil:
		return err
	case c.JSON:
		return s.json(rows)
	case len(rows) == 0:
		s.printf("no source has been in use: write a [[source]] into comanda.toml and start the server\n")
		return nil
	}
	return s.table(func(line func(...string)) {
		line("source", "live since", "last message", "by pull", "messages", "")
		for _, r := range rows {
			line(r.Name, instantOr(r.LiveAt, "-"), instantOr(r.LastAt, "-"), strconv.FormatInt(r.FoundByPull, 10), countsOf(r.Counts), remarkOn(r))
		}
	})
}

func checkState(state string) error {
	if state != "" && !slices.Contains(shop.DeliveryStates(), state) {
		return settings.Usage(fmt.Errorf("--state must be one of %s, not %q", strings.Join(shop.DeliveryStates(), ", "), state))
	}
	return nil
}

// countsOf is "3 aside, 12 decided".
func countsOf(counts map[string]int64) string {
	var parts []string
	for _, state := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprintf("%d %s", counts[state], state))
	}
	return textOrDash(strings.Join(parts, ", "))
}

// remarkOn is the remark beside a source in the list.
func remarkOn(r acts.Source) string {
	switch {
	case !r.InSettings && r.Counts[shop.DeliveryWaiting] > 0:
		return "not in the settings, and messages wait: put its [[source]] back"
	case !r.InSettings:
		return "not in the settings"
	case r.AddsTickets:
		return "it adds tickets"
	case r.PullError != "":
		return "its list of orders can't be read: " + r.PullError
	case r.WebhookSilent():
		return "its webhook is silent, and its orders are found in the list"
	case r.LiveAt == nil:
		return "on trial"
	}
	return ""
}

// sourceNames are the sources of the settings whose deliveries a server reads. Faults of the settings are told by `comanda
// config check`.
func (s *session) sourceNames(f fileFlag) (names, withTickets []string) {
	settings, _, _ := s.asServer(f)
	for _, c := range settings.AllSources() {
		if c.Map != "" {
			names = append(names, c.Name)
		}
		if c.AddsTickets() {
			withTickets = append(withTickets, c.Name)
		}
	}
	return names, withTickets
}

func (s *session) deliveryList(c *sourceListCmd) error {
	var rows []shop.Delivery
	err := s.view(c.DB, "", func(tx *outbox.Tx) (err error) {
		rows, err = shop.In(tx).Deliveries(c.Name, c.State, 0, c.Limit)
		return err
	})
	switch {
	case err != nil:
		return err
	case c.JSON:
		return s.json(rows)
	case len(rows) == 0:
		s.printf("no such messages\n")
		return nil
	}
	return s.deliveries(rows)
}

func (s *session) deliveries(rows []shop.Delivery) error {
	return s.table(func(line func(...string)) {
		line("delivery", "source", "came at", "state", "order", "why")
		for _, d := range rows {
			line(strconv.FormatInt(d.ID, 10), d.Source, instant(d.ReceivedAt), d.State, textOrDash(called(d.OrderID, d.Number)), d.Reason)
		}
	})
}

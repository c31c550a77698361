package home

import (
	"strconv"

	runpages "comanda/handlers/console/internal/runs"
	"comanda/schema/health"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/views"
)

// mostBadged is the largest number in the tab's title and the navigation.
const mostBadged = 999

// Needs counts the items that need a person.
type Needs struct {
	Stuck   int64 // tickets that are dead or in review
	Partial bool  // there may be more of those
	Asked   int64 // orders with an open question about their money; their tickets are not among Stuck
	Held    int64 // held orders with an urgent cause
	Noticed int64 // decided orders that the shop has changed since
	Aside   int64 // deliveries that can't be used
	Refused int64 // orders that were refused and have not arrived since
	Differ  int64 // events that contradict their order's decision
	Pauses  int64 // of all relays, and of targets
	Runs    int64 // that wait for one of runpages.CausesOfTheRun

	Differences int64 // that a restore has found

	waitingRuns []runs.WaitingRuns

	troubles health.List // of the shop, as the database has them
}

func readNeeds(tx *outbox.Tx) (n Needs, err error) {
	err = tx.Together(db.Into(&n.troubles, views.In(tx).ShopTroubles), db.Into(&n.waitingRuns, runs.In(tx).CountWaitingRuns),
		func() (err error) { n.Stuck, n.Partial, err = views.In(tx).CountStuck(); return err })
	stopped := n.number(health.TakenBack, "Stopped") // the pages show these as questions
	n.Asked = n.number(health.MoneyQuestions, "N") + stopped
	n.Noticed = n.number(health.TakenBack, "N") - stopped
	n.Held = n.number(health.OrdersHeld, "N")
	n.Aside = n.number(health.DeliveriesAside, "N")
	n.Refused = n.number(health.OrdersRefused, "N")
	n.Differ = n.number(health.EventsDiffer, "N")
	n.Differences = n.number(health.RestoreDiffers, "N")
	n.Pauses = int64(len(n.troubles.Only(health.TargetRefuses, health.TargetPaused, health.RelayPaused)))
	n.Runs = runpages.CountWaiting(n.waitingRuns, "", runpages.CausesOfTheRun...)
	return n, err
}

// number is an argument of the trouble with that code, or 0 without the trouble.
func (n Needs) number(code health.Code, argument string) (sum int64) {
	for _, t := range n.troubles.Only(code) {
		sum += t.Number(argument)
	}
	return sum
}

// badge is the total for the tab's title and the navigation; "" for none.
func (n Needs) badge() string {
	total := n.Stuck + n.Asked + n.Held + n.Noticed + n.Aside + n.Refused + n.Differ + n.Pauses + n.Runs + n.Differences
	switch {
	case total == 0:
		return ""
	case total > mostBadged || n.Partial:
		return strconv.FormatInt(min(total, mostBadged), 10) + "+"
	}
	return strconv.FormatInt(total, 10)
}

// CountNeeds returns the menu's badge.
func CountNeeds(tx *outbox.Tx) (string, error) {
	n, err := readNeeds(tx)
	return n.badge(), err
}

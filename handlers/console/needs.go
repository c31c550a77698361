package console

import (
	"cmp"
	"strconv"

	"comanda/schema/book"
	"comanda/store"
)

// mostBadged is the largest number in the tab's title and the navigation.
const mostBadged = 999

// needs counts the items that need a person.
type needs struct {
	Stuck   int64                // orders with a ticket that is dead or in review
	Partial bool                 // there may be more of those
	Asked   int64                // orders with an open question about their money; they are not among Stuck
	Topics  map[book.Topic]int64 // Asked, by the gravest question
	Held    int64                // held orders with an urgent cause
	Noticed int64                // decided orders that the shop has changed since
	Aside   int64                // deliveries that can't be used
	Refused int64                // orders that were refused and have not arrived since
	Differ  int64                // events that contradict their order's decision
	Pauses  int64                // of all relays, and of targets
}

func readNeeds(tx *store.Tx) (n needs, err error) {
	var causes []causeSheet
	var targets []store.Target
	var paused bool
	err = tx.Together(store.Into(&n.Noticed, tx.NoticeCount), store.Into(&n.Aside, tx.AsideCount), store.Into(&n.Refused, tx.RefusedCount),
		store.Into(&n.Differ, tx.DifferingCount), store.Into(&n.Topics, tx.QuestionCounts), store.Into(&targets, tx.Targets), store.Into(&paused, tx.Paused),
		func() (err error) { n.Stuck, n.Partial, err = tx.StuckOrders(); return err },
		func() (err error) { causes, err = readCauses(tx); return err })
	for _, orders := range n.Topics {
		n.Asked += orders
	}
	n.Noticed -= n.Asked
	for _, c := range urgent(causes) {
		n.Held += c.N
	}
	for _, t := range targets {
		if t.Paused != nil {
			n.Pauses++
		}
	}
	if paused {
		n.Pauses++
	}
	return n, err
}

// badge is the total for the tab's title and the navigation; "" for none.
func (n needs) badge() string {
	total := n.Stuck + n.Asked + n.Held + n.Noticed + n.Aside + n.Refused + n.Differ + n.Pauses
	switch {
	case total == 0:
		return ""
	case total > mostBadged || n.Partial:
		return strconv.FormatInt(min(total, mostBadged), 10) + "+"
	}
	return strconv.FormatInt(total, 10)
}

// countNeeds gives a page its badge, unless it has one. A page whose count can't be read is shown without.
func (v *visit) countNeeds(s *sheet) {
	if s.Needs == "" {
		var n needs
		if err := v.view(func(tx *store.Tx) (err error) { n, err = readNeeds(tx); return err }); err != nil {
			return
		}
		s.Needs = n.badge()
	}
	v.Response().Header().Set("Comanda-Needs", cmp.Or(s.Needs, "0"))
}

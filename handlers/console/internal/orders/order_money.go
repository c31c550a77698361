package orders

import (
	"slices"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/page"
	"comanda/schema/book"
	"comanda/store/outbox"
	"comanda/store/views"
)

// shownEntries is how many lines of a statement are shown at first: the newest.
const shownEntries = 50

// orderMoney is an order's statement, with the entries that its page shows.
type orderMoney struct {
	book.Statement
	IsPlain   bool // the headline says all, and the other fields are empty
	Entries   []entry
	Earlier   int // entries that are not shown
	Connected acts.Connected
}

// entry is a line of a statement.
type entry struct {
	acts.Entry
	Undoable string // the id of a part that can be undone, or ""
}

func readMoney(v *page.Visit, tx *outbox.Tx, story views.Story, people *orderForPeople) (m *orderMoney, err error) {
	m = &orderMoney{Statement: *story.Money}
	entries := acts.Entries(m.Statement)
	m.IsPlain = people != nil && len(m.Copies()) == 0 && m.plain(entries)
	if m.IsPlain {
		return m, nil
	}
	if len(entries) > shownEntries && !v.QueryParams().Has("all") {
		m.Earlier = len(entries) - shownEntries
	}
	m.Connected, err = acts.ReadConnected(tx)
	if err != nil {
		return nil, err
	}
	m.Entries, err = outbox.Map(tx, entries[m.Earlier:], func(e acts.Entry) (entry, error) {
		partID, err := people.undoable(tx, e)
		return entry{Entry: e, Undoable: partID}, err
	})
	return m, err
}

// plain reports whether the headline says all: nothing went back, or the gateway has refunded the whole order at once.
func (m *orderMoney) plain(entries []acts.Entry) bool {
	if len(m.Questions) > 0 || (!m.Deposit.IsZero() && !m.AtTill) || !m.Beyond.IsZero() || !m.InDoubt.IsZero() || !m.ToCollect.IsZero() || len(entries) > 1 {
		return false
	}
	return !slices.ContainsFunc(entries, func(e acts.Entry) bool {
		r := e.Refund
		return r == nil || r.Origin != book.Ours || r.Way != book.ByGateway || r.State != book.Done || len(r.Joined) > 0 ||
			e.Return == nil || e.Return.Cause == book.ForPart || !r.Amount.Equal(m.Amount)
	})
}

// partners lists the newest refunds that a record could be the same money as.
func partners(s book.Statement, record int64, limit int) (all []book.Refund) {
	for _, r := range slices.Backward(s.Refunds) {
		if r.ID != record && r.Counts && r.Kind == book.Refunded && r.Way != book.Simulated {
			if all = append(all, r); len(all) == limit {
				break
			}
		}
	}
	return all
}

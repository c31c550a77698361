package restore

import (
	"cmp"
	"encoding/json"
	"errors"
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// Several reports may tell of one refund, so the replaced file's statement says which refunds there were. One is a
// difference if the restored file has none of its reports, and no ticket that will find it.

const (
	isMoneyBack = `+kind <> 'payment' AND +way <> '` + string(book.Simulated) + `'`
	// By movements_order.
	sqlOrdersWithRefunds = `SELECT DISTINCT order_id FROM movements WHERE order_id > '' AND ` + isMoneyBack + ` ORDER BY order_id`
	sqlMovementsBack     = `SELECT ` + shop.OlderMovementColumns + ` FROM movements WHERE order_id` + shop.InTexts + ` AND ` + isMoneyBack + ` ORDER BY seq`
	sqlRemarksOnRefunds  = `SELECT order_id, seq, says, effect_key, refund, other FROM remarks WHERE order_id` + shop.InTexts + ` AND +refund <> 0 ORDER BY seq`
	sqlTicketsOfOrders   = `SELECT idempotency_key, payload FROM outbox WHERE aggregate_id` + shop.InTexts
	sqlClosedKeys        = `SELECT effect_key FROM remarks WHERE order_id` + shop.InTexts + ` AND says = '` + string(book.Closed) + `'`
)

// restoredRefunds is what the restored file knows about the refunds of some orders.
type restoredRefunds struct {
	movements map[string][]book.Movement
	tickets   map[string]string // their payloads, by key
	closed    map[string]bool   // by key
}

func (c *comparison) compareRefunds() error {
	var unread error // one damaged page does not keep the others from being read
	err := inPages(c, sqlOrdersWithRefunds, db.ScanText, func(orders []string) error {
		args := []any{shop.TextList(orders)}
		restored, err := c.readRestoredRefunds(args)
		if err != nil {
			return err
		}
		books, err := c.replaced.books(orders)
		unread = cmp.Or(unread, err)
		for _, id := range orders {
			for _, r := range book.State(*books[id]).Refunds {
				known := knownRefund(r, books[id].Order.Currency)
				if restored.lacks(id, r, known) {
					c.addKnown(outbox.OfMovement, id, known.Names[0], known)
				}
			}
		}
		return nil
	})
	return cmp.Or(err, unread)
}

func (c *comparison) readRestoredRefunds(args []any) (r restoredRefunds, err error) {
	r.movements, err = movementsBack(c.tx.sql.Each, args)
	if err != nil {
		return r, err
	}
	r.tickets = map[string]string{}
	err = c.tx.sql.Each(sqlTicketsOfOrders, args, func(scan func(...any) error) error {
		var key, payload string
		err := scan(&key, &payload)
		r.tickets[key] = payload
		return err
	})
	if err != nil {
		return r, err
	}
	r.closed, err = setOf(c.tx.sql.Each, sqlClosedKeys, args)
	return r, err
}

func movementsBack(each rowSource, args []any) (map[string][]book.Movement, error) {
	byOrder := map[string][]book.Movement{}
	err := each(sqlMovementsBack, args, func(scan func(...any) error) error {
		var m book.Movement
		err := shop.ScanMovement(scan, &m)
		if errors.Is(err, shop.ErrUnreadable) { // its articles are lost, and its money counts
			m.Lines, err = nil, nil
		}
		if err != nil {
			return err
		}
		byOrder[m.OrderID] = append(byOrder[m.OrderID], m)
		return nil
	})
	return byOrder, err
}

// books reads the facts that tell which refunds some orders had. Beside an error it returns what it could read, for each order.
func (f replacedFile) books(orders []string) (map[string]*book.Facts, error) {
	args := []any{shop.TextList(orders)}
	movements, movementsErr := movementsBack(f.each, args)
	all := map[string]*book.Facts{}
	for _, id := range orders {
		all[id] = &book.Facts{Order: book.Order{ID: id}, Movements: movements[id]}
		for _, m := range movements[id] { // an order that waits for a person has no row
			all[id].Order.Currency = cmp.Or(all[id].Order.Currency, m.Currency)
		}
	}
	ordersErr := f.each(sqlRestoredOrders, args, func(scan func(...any) error) error {
		var o decidedOrder
		if err := scanDecided(scan, &o); err != nil {
			return err
		}
		if facts := all[o.id]; facts != nil {
			facts.Order.Currency = o.Currency
			facts.Order.Amount, _ = money.Parse(o.Amount) // only a report that all has gone back needs it
		}
		return nil
	})
	remarksErr := f.each(sqlRemarksOnRefunds, args, func(scan func(...any) error) error {
		var orderID string
		var r book.Remark
		if err := scan(&orderID, &r.Seq, (*string)(&r.Says), &r.Return, &r.Refund, &r.With); err != nil {
			return err
		}
		if facts := all[orderID]; facts != nil {
			facts.Remarks = append(facts.Remarks, r)
		}
		return nil
	})
	return all, cmp.Or(movementsErr, ordersErr, remarksErr)
}

// knownRefund describes a refund by the report that is least likely to come again, and has the names of all its reports.
func knownRefund(r book.Refund, currency string) shop.KnownMovement {
	tellers := []book.Teller{book.Person, book.Comanda, book.Gateway, book.Shop}
	reports := slices.Clone(r.Movements)
	slices.Reverse(reports) // a teller's latest report has the most names
	slices.SortStableFunc(reports, func(a, b book.Movement) int { return slices.Index(tellers, a.Teller) - slices.Index(tellers, b.Teller) })
	m := reports[0]
	known := shop.KnownMovement{Kind: m.Kind, Teller: m.Teller, Source: m.Source, Way: m.Way, State: r.State, Struck: r.Struck, Amount: m.Amount,
		Currency: cmp.Or(m.Currency, currency), At: cmp.Or(m.At, m.KnownAt), Key: m.Key, GatewayID: m.GatewayID, OwnID: m.OwnID, Pays: m.Pays, Lines: m.Lines}
	if known.Amount == "" && !r.Amount.IsZero() {
		known.Amount = r.Amount.String()
	}
	for _, report := range reports {
		for _, name := range shop.NamesOf(report) {
			if !slices.Contains(known.Names, name) {
				known.Names = append(known.Names, name)
			}
		}
	}
	return known
}

// lacks reports whether a refund of the replaced file is a difference.
func (restored restoredRefunds) lacks(orderID string, r book.Refund, known shop.KnownMovement) bool {
	isEmpty := r.Amount.IsZero() && r.Flaw == "" // a record that only restocks, or a sum that only repeats other refunds
	if r.Struck {                                // a person's note does not arrive again. MeetDifferences drops the strikes that the backup has too
		return known.Teller != book.Person || known.IsAmong(restored.movements[orderID])
	}
	if isEmpty || known.IsAmong(restored.movements[orderID]) {
		return false
	}
	if r.State == book.Failed { // that is news only where the restored file counts it; our own is a ticket's end
		known.State = book.Done
		return r.Origin != book.Ours && known.IsAmong(restored.movements[orderID])
	}
	isOrdersOwn := func(key string) bool { return outbox.UsualKey(key) == outbox.Key(outbox.LedgerRefund, orderID) }
	return !slices.ContainsFunc(r.Pays, func(key string) bool {
		if isOrdersOwn(key) { // the order gets that ticket, if it is decided alike again
			return r.Origin == book.Ours || restored.closed[key]
		}
		payload, hasTicket := restored.tickets[key]
		willFindIt := r.Origin == book.Ours && amountOf(payload).Equal(r.Amount)
		return hasTicket && (willFindIt || restored.closed[key])
	})
}

// amountOf is zero for a refund's payload that can't be read.
func amountOf(payload string) money.Amount {
	var refund struct{ Amount json.Number }
	_ = json.Unmarshal([]byte(payload), &refund)
	amount, _ := money.Parse(refund.Amount.String())
	return amount
}

// countEquals fills in shop.KnownMovement.Equals, also for the differences of an earlier restore.
func (c *comparison) countEquals() {
	type group struct{ subject, likeness string }
	members := map[group][]int{}
	for i, d := range c.found {
		if d.Kind != outbox.OfMovement {
			continue
		}
		known, _ := shop.KnownOf[shop.KnownMovement](d) // an unreadable one is like no other
		if g := (group{d.Subject, known.Likeness()}); g.likeness != "" {
			members[g] = append(members[g], i)
		}
	}
	for _, equals := range members {
		// A fact of the replaced file may be an inherited one that a person had noted again there, so the two kinds don't add up.
		inherited, found := map[string]bool{}, map[string]bool{}
		for _, i := range equals {
			d := c.found[i]
			if d.ID != 0 {
				inherited[d.Item] = true
			} else if !inherited[d.Item] {
				found[d.Item] = true
			}
		}
		for _, i := range equals {
			known, _ := shop.KnownOf[shop.KnownMovement](c.found[i])
			known.Equals = max(len(inherited), len(found))
			c.found[i].Known, _ = json.Marshal(known) // it was read from JSON
		}
	}
}

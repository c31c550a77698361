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

// Several reports may tell of one refund, so the replaced file's statement says which refunds there were. Each one is a
// difference unless the restored file has one of its reports. Whether it will come again is not predicted.

const (
	isMoneyBack = `+kind <> 'payment' AND +way <> '` + string(book.Simulated) + `'`
	// By movements_order.
	sqlOrdersWithRefunds = `SELECT DISTINCT order_id FROM movements WHERE order_id > '' AND ` + isMoneyBack + ` ORDER BY order_id`
	sqlMovementsBack     = `SELECT ` + shop.OlderMovementColumns + ` FROM movements WHERE order_id` + shop.InTexts + ` AND ` + isMoneyBack + ` ORDER BY seq`
	sqlRemarksOnRefunds  = `SELECT order_id, seq, says, effect_key, refund, other, at FROM remarks WHERE order_id` + shop.InTexts + ` AND +refund <> 0 ORDER BY seq`
)

func (c *comparison) compareRefunds() error {
	var unread error // one damaged page does not keep the others from being read
	err := inPages(c, sqlOrdersWithRefunds, db.ScanText, func(orders []string) error {
		restored, err := movementsBack(c.tx.sql.Each, []any{shop.TextList(orders)})
		if err != nil {
			return err
		}
		books, err := c.replaced.books(orders)
		unread = cmp.Or(unread, err)
		for _, id := range orders {
			for _, r := range book.State(*books[id]).Refunds {
				known := knownRefund(r, *books[id])
				if !isLost(r, known, restored[id]) {
					continue
				}
				known.Voucher, err = c.replaced.voucherOf(id, r)
				unread = cmp.Or(unread, err)
				c.addKnown(outbox.OfMovement, id, known.Names[0], known)
			}
		}
		return nil
	})
	return cmp.Or(err, unread)
}

func movementsBack(each rowSource, args []any) (map[string][]book.Movement, error) {
	all := map[string][]book.Movement{}
	err := each(sqlMovementsBack, args, func(scan func(...any) error) error {
		var m book.Movement
		err := shop.ScanMovement(scan, &m)
		if errors.Is(err, shop.ErrUnreadable) { // its articles are lost, and its money counts
			m.Lines, err = nil, nil
		}
		if err != nil {
			return err
		}
		all[m.OrderID] = append(all[m.OrderID], m)
		return nil
	})
	return all, err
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
		if err := scan(&orderID, &r.Seq, (*string)(&r.Says), &r.Return, &r.Refund, &r.With, &r.At); err != nil {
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
func knownRefund(r book.Refund, facts book.Facts) shop.KnownMovement {
	tellers := []book.Teller{book.Person, book.Comanda, book.Gateway, book.Shop}
	reports := slices.Clone(r.Movements)
	slices.Reverse(reports) // a teller's latest report has the most names
	slices.SortStableFunc(reports, func(a, b book.Movement) int { return slices.Index(tellers, a.Teller) - slices.Index(tellers, b.Teller) })
	m := reports[0]
	known := shop.KnownMovement{Kind: m.Kind, Teller: m.Teller, Source: m.Source, Way: m.Way, State: r.State, Struck: r.Struck, Amount: m.Amount,
		Currency: cmp.Or(m.Currency, facts.Order.Currency), At: cmp.Or(m.At, m.KnownAt), Key: m.Key, GatewayID: m.GatewayID, OwnID: m.OwnID, Pays: m.Pays, Lines: m.Lines}
	if known.Amount == "" && !r.Amount.IsZero() {
		known.Amount = r.Amount.String()
	}
	known.ChangedAt = changedAt(r, facts.Remarks)
	for _, report := range reports {
		for _, name := range shop.NamesOf(report) {
			if !slices.Contains(known.Names, name) {
				known.Names = append(known.Names, name)
			}
		}
	}
	return known
}

// changedAt is when a refund was struck or became known to have failed, or 0.
func changedAt(r book.Refund, remarks []book.Remark) (at int64) {
	for _, m := range r.Movements {
		if m.State == book.Failed {
			at = cmp.Or(at, m.KnownAt)
		}
		for _, said := range remarks {
			if r.Struck && said.Says == book.Struck && said.Refund == m.Seq {
				at = max(at, said.At)
			}
		}
	}
	return at
}

// isLost reports whether a refund of the replaced file is a difference. restored are its order's movements in the backup.
func isLost(r book.Refund, known shop.KnownMovement, restored []book.Movement) bool {
	if r.Struck { // a person's note does not arrive again. MeetDifferences drops the strikes that the backup has too
		return known.Teller != book.Person || known.IsAmong(restored)
	}
	isEmpty := r.Amount.IsZero() && r.Flaw == "" // a record that only restocks, or a sum that only repeats other refunds
	return !isEmpty && !known.IsAmong(restored)
}

// The acts on an order, and on the ticket of one of its returns, at one time. By operator_log_subject.
const sqlActsOfNote = `SELECT detail, act_args FROM operator_log WHERE at = $3
	AND subject IN ($1, (SELECT 'ticket ' || id FROM outbox WHERE idempotency_key = $2)) ORDER BY id`

// voucherOf returns the reference that a person typed with the note of a refund, or "". Only the operator log has it.
func (f replacedFile) voucherOf(orderID string, r book.Refund) (voucher string, err error) {
	i := slices.IndexFunc(r.Movements, func(m book.Movement) bool { return m.Teller == book.Person && m.Source != book.Till })
	if i < 0 {
		return "", nil
	}
	note := r.Movements[i]
	err = f.each(sqlActsOfNote, []any{orderID, note.Pays, note.KnownAt}, func(scan func(...any) error) error {
		var act outbox.OperatorAction
		err := scan(&act.Detail, (*string)(&act.Args))
		if id := act.TextAt("id"); id == "" || id == note.OwnID { // an act on a ticket has no id
			voucher = cmp.Or(act.TextAt("reference"), voucher)
		}
		return err
	})
	return voucher, err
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

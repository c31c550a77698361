package upgrade

import (
	"cmp"
	"encoding/json"
	"slices"

	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// The statements of this file read a database before the book as well as one with it.

// The actions in the operator log in which the schemas before the book kept an order's money.
const (
	oldDebtLowered = "order debt lowered" // its detail is the amount that the shop still asked
	oldPaid        = "order paid"
	oldTakenBack   = "order compensating"
	oldClosed      = "order closed"
	oldRetried     = "ticket retried"
	oldHappened    = "ticket resolved: it happened"
)

// The orders of a slice of which more is known than that they were sold. Each table is read by its index on the order's id.
const sqlNotPlain = `SELECT o.order_id FROM orders AS o LEFT JOIN sales AS s ON s.order_id = o.order_id WHERE o.order_id > $1 AND o.order_id <= $2
	AND (o.decision = 'refund' OR o.compensating = 1 OR instr(s.sale, '"given_back"') > 0 OR s.sale <> '' AND instr(s.sale, '"amount":"' || o.amount || '"') = 0)
	UNION SELECT order_id FROM part_refunds WHERE order_id > $1 AND order_id <= $2
	UNION SELECT aggregate_id FROM outbox WHERE aggregate_id > $1 AND aggregate_id <= $2 AND effect_type || '' IN ` + outbox.RefundTypeList + `
	UNION SELECT order_id FROM pruned_tickets WHERE order_id > $1 AND order_id <= $2 AND length(refund) > 0
	UNION SELECT subject FROM operator_log WHERE subject > $1 AND subject <= $2 AND action IN ('` + oldDebtLowered + `', '` + oldPaid + `')
	UNION SELECT order_id FROM deliveries WHERE order_id > $1 AND order_id <= $2 AND order_id <> '' AND +state IN ('news', 'gone')`

// oldOrder is all that the schemas before the book hold about the money of an order, or of a sale that waits.
type oldOrder struct {
	book.Order
	seq, decidedAt int64
	payment        string // as its sale or its refs name it
	source         string // "" without a sale
	sale           oldSale
	netted         money.Amount // the shop's refunds that were taken off its amount before the decision
	lineOpen       bool         // it is being taken back, and the ticket of a line has not ended yet
	parts          []book.Return
	refunds        []oldRefund
	told           []shop.Delivery // of its id or its payment, oldest first
	acts           []outbox.OperatorAction
}

// oldSale is the money in a stored sale. GivenBack is the highest sum of refunds that was ever reported.
type oldSale struct {
	Amount    money.Amount
	GivenBack money.Amount `json:"given_back"`
	Currency  string
}

// oldRefund is a refund of ours. After pruning it may have neither ticket nor attempts.
type oldRefund struct {
	shop.RefundTicket
	acceptedAt *int64
	endedSeq   int64
	attempts   []outbox.Attempt
	retired    []outbox.RetiredKey
	lastAct    string
}

const sqlOldOrder = `SELECT coalesce(o.amount, ''), coalesce(o.currency, ''), coalesce(o.decision, ''), coalesce(o.compensating, 0) = 1, coalesce(o.unpaid, 0) = 1,
	coalesce(o.seq, s.seq, 0), coalesce(o.decided_at, s.first_at, 0), coalesce(s.source, ''), coalesce(s.sale, ''), coalesce(s.payment_id, ''),
	coalesce((SELECT ` + shop.BodyText + ` FROM events WHERE event_id = o.event_id), ''), coalesce((SELECT refs FROM pruned_orders WHERE order_id = k.id), '')
	FROM (SELECT CAST($1 AS TEXT) AS id) AS k LEFT JOIN orders AS o ON o.order_id = k.id LEFT JOIN sales AS s ON s.order_id = k.id`

// readOldOrder returns nil for an unknown order, and for one whose amount another client has made unreadable.
func (tx *transaction) readOldOrder(id string) (*oldOrder, error) {
	o := &oldOrder{Order: book.Order{ID: id, Standing: book.Accepted}}
	var amount, decision, sale, event, prunedRefs string
	var takenBack bool
	_, err := tx.sql.Find(sqlOldOrder, []any{id}, &amount, &o.Currency, &decision, &takenBack, &o.Unpaid, &o.seq, &o.decidedAt, &o.source, &sale, &o.payment,
		&event, &prunedRefs)
	if err != nil {
		return nil, err
	}
	if json.Unmarshal([]byte(sale), &o.sale) != nil {
		o.sale = oldSale{}
	}
	switch {
	case decision == "":
		o.Standing = book.Undecided
		amount, o.Currency = o.sale.Amount.String(), o.sale.Currency
	case decision != outbox.LedgerInventory:
		o.Standing = book.Refused
	case takenBack:
		o.Standing = book.TakenBack
	}
	if o.Currency == "" {
		return nil, nil
	}
	o.Amount, err = money.Parse(amount)
	if err != nil {
		return nil, nil
	}
	o.readEvent(event, prunedRefs)
	if err := tx.readOldParts(o); err != nil {
		return nil, err
	}
	if err := tx.readOldRefunds(o); err != nil {
		return nil, err
	}
	if err := tx.readOldWords(o); err != nil {
		return nil, err
	}
	return o, nil
}

// readEvent reads the event that was decided, or what pruning has left of it.
func (o *oldOrder) readEvent(body, prunedRefs string) {
	var decided struct {
		GivenBack money.Amount `json:"given_back"`
		Refs      json.RawMessage
	}
	err := json.Unmarshal([]byte(body), &decided)
	if o.source == "" { // without a sale, only the refs name its payment
		o.payment = oldName(outbox.Outgoing{SaleRefs: cmp.Or(prunedRefs, string(decided.Refs))}.Refs()["payment"])
		return
	}
	if o.Standing == book.Undecided {
		return
	}
	if err != nil { // the body is pruned, and the difference of the two amounts must tell
		o.netted = money.Min(o.sale.GivenBack, o.sale.Amount.Less(o.Amount))
		return
	}
	o.netted = decided.GivenBack
}

const sqlOldParts = `SELECT p.effect_key, p.refund_id, p.amount, p.to_account, p.created_at, p.seq,
	CASE WHEN p.state = 'standing' AND EXISTS (SELECT 1 FROM outbox WHERE idempotency_key = p.effect_key AND status = 'discarded') THEN 'waived' ELSE p.state END
	FROM part_refunds AS p WHERE p.order_id = $1 ORDER BY p.seq`

// readOldParts leaves out a part with an unreadable amount. Its return is there all the same, and the statement tells of it.
func (tx *transaction) readOldParts(o *oldOrder) error {
	return tx.sql.Each(sqlOldParts, []any{o.ID}, func(scan func(...any) error) error {
		p := book.Return{Cause: book.ForPart}
		var amount, toAccount string
		err := scan(&p.Key, &p.ID, &amount, &toAccount, &p.At, &p.Seq, (*string)(&p.Promise))
		if err != nil {
			return err
		}
		p.Amount, err = money.Parse(amount)
		if err != nil {
			return nil
		}
		p.ToAccount, err = money.Parse(toAccount)
		if err != nil {
			return nil
		}
		o.parts = append(o.parts, p)
		return nil
	})
}

// The refunds of an order that have a ticket, and those that have only their row in the ledger.
const sqlOldRefunds = `SELECT coalesce(t.id, 0), k.key, coalesce(t.status, ''), coalesce(t.payload, p.refund, ''), coalesce(t.wire_key, p.wire_key, ''), coalesce(p.receipt, ''),
	coalesce(t.created_at, l.created_at), coalesce(t.seq, 0), coalesce(t.ended_seq, 0), t.accepted_at, coalesce(l.how, ''), coalesce(l.created_at, 0), coalesce(l.seq, 0)
	FROM (SELECT idempotency_key AS key FROM outbox WHERE aggregate_id = $1 AND effect_type || '' IN ` + outbox.RefundTypeList + `
	UNION SELECT effect_key FROM ledger WHERE ` + shop.EffectOfOrder + ` AND effect_type || '' IN ('` + outbox.LedgerRefund + `', '` + outbox.LedgerPartRefund + `')) AS k
	LEFT JOIN outbox AS t ON t.idempotency_key = k.key LEFT JOIN ledger AS l ON l.effect_key = k.key
	LEFT JOIN pruned_tickets AS p ON p.order_id = $1 AND p.effect_key = k.key ORDER BY k.key`

func (tx *transaction) readOldRefunds(o *oldOrder) (err error) {
	o.refunds, err = db.Collect(tx.sql, sqlOldRefunds, []any{o.ID}, func(scan func(...any) error, r *oldRefund) error {
		return scan(&r.ID, &r.Key, &r.Status, &r.Payload, &r.WireKey, &r.Receipt, &r.CreatedAt, &r.Seq, &r.endedSeq, &r.acceptedAt, &r.How, &r.DoneAt, &r.LedgerSeq)
	})
	if err != nil {
		return err
	}
	for i := range o.refunds {
		r := &o.refunds[i]
		if r.ID == 0 || r.How == "local" { // a pruned or a simulated one has no attempts
			continue
		}
		if err := tx.readOldTries(r); err != nil {
			return err
		}
	}
	return nil
}

// By attempts_ticket_id. `upgrade --check` runs it on a release's own schema.
const sqlOldAttempts = `SELECT ` + outbox.OldAttemptColumns + ` FROM attempts WHERE ticket_id = $1 ORDER BY id`

func (tx *transaction) readOldTries(r *oldRefund) (err error) {
	r.attempts, err = db.Collect(tx.sql, sqlOldAttempts, []any{r.ID}, outbox.ScanAttempt)
	if err != nil {
		return err
	}
	r.retired, err = tx.RetiredKeys(r.ID)
	if err != nil {
		return err
	}
	if r.How != "by hand" {
		return nil
	}
	acts, err := tx.oldActs("ticket ", outbox.TicketSubject(r.ID))
	if err != nil {
		return err
	}
	if len(acts) > 0 {
		r.lastAct = acts[len(acts)-1].Action
	}
	return nil
}

// By operator_log_subject. The lines of those releases have no codes yet, only their words.
const sqlOldActs = `SELECT seq, at, who, action, detail FROM operator_log WHERE subject = $1 AND substr(action, 1, length($2)) = $2 ORDER BY id`

// oldActs lists the lines of the operator log about a subject whose action begins with kind, oldest first.
func (tx *transaction) oldActs(kind, subject string) ([]outbox.OperatorAction, error) {
	return db.Collect(tx.sql, sqlOldActs, []any{subject, kind}, func(scan func(...any) error, a *outbox.OperatorAction) error {
		return scan(&a.Seq, &a.At, &a.Who, &a.Action, &a.Detail)
	})
}

const (
	// By deliveries_order and deliveries_payment.
	sqlOldTold = `SELECT ` + shop.ListedColumns + ` FROM deliveries WHERE id IN (SELECT id FROM deliveries WHERE order_id = $1 AND order_id <> ''
	UNION ALL SELECT id FROM deliveries WHERE payment_id = $2 AND payment_id <> '') ORDER BY id`
	sqlOldLineOpen = `SELECT 1 FROM outbox WHERE aggregate_id = $1 AND effect_type || '' = '` + outbox.TicketInventorySync + `' AND +status IN ('pending', 'processing', 'review') LIMIT 1`
)

// readOldWords reads what vendors and the operator log have said of an order.
func (tx *transaction) readOldWords(o *oldOrder) (err error) {
	o.told, err = db.Collect(tx.sql, sqlOldTold, []any{o.ID, o.payment}, shop.ScanDelivery)
	if err != nil {
		return err
	}
	o.acts, err = tx.oldActs("order ", o.ID)
	if err != nil {
		return err
	}
	if o.Standing != book.TakenBack {
		return nil
	}
	o.lineOpen, err = tx.sql.Find(sqlOldLineOpen, []any{o.ID}, new(int64))
	return err
}

// act returns the first line of the log with an action.
func (o *oldOrder) act(action string) (outbox.OperatorAction, bool) {
	i := slices.IndexFunc(o.acts, func(a outbox.OperatorAction) bool { return a.Action == action })
	if i < 0 {
		return outbox.OperatorAction{}, false
	}
	return o.acts[i], true
}

// part returns the part with a key.
func (o *oldOrder) part(key string) (book.Return, bool) {
	i := slices.IndexFunc(o.parts, func(p book.Return) bool { return p.Key == key })
	if i < 0 {
		return book.Return{}, false
	}
	return o.parts[i], true
}

// inLedger reports whether the refund with a key is done.
func (o *oldOrder) inLedger(key string) bool {
	return slices.ContainsFunc(o.refunds, func(r oldRefund) bool { return r.Key == key && r.How != "" })
}

// inParts adds up the parts that were taken off the order's money, and their shares that lowered a debt.
func (o *oldOrder) inParts() (all, toAccount money.Amount) {
	for _, p := range o.parts {
		if p.Promise == book.Stands || p.Promise == book.Waived || o.inLedger(p.Key) {
			all, toAccount = all.Add(p.Amount), toAccount.Add(p.ToAccount)
		}
	}
	return all, toAccount
}

// stillAsked is the least that the shop has asked for the order while it was unpaid.
func (o *oldOrder) stillAsked() money.Amount {
	asked := o.Amount
	for _, a := range o.acts {
		if less, is := loweredDebt(a); is {
			asked = money.Min(asked, less)
		}
	}
	return asked
}

// loweredDebt reads the amount that the shop still asked, if a line of the log says that.
func loweredDebt(a outbox.OperatorAction) (asked money.Amount, is bool) {
	if a.Action != oldDebtLowered {
		return asked, false
	}
	asked, err := money.Parse(a.Detail)
	return asked, err == nil
}

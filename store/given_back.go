package store

import (
	"cmp"
	"encoding/json"
	"math/big"
	"regexp"
	"strings"
)

// Part is one part refund of a delivered order. Amounts are decimal text in the order's currency.
type Part struct {
	ID        string     `json:"id"` // the caller's, unique within the order
	Key       string     `json:"idempotency_key"`
	Amount    string     `json:"amount"`
	ToAccount string     `json:"to_account"` // Amount if the order was not paid, or else 0
	Lines     []PartLine `json:"line_items"`
	Restock   bool       `json:"restock"`
	Status    string     `json:"status"`    // its ticket's, or "undone"
	TicketID  int64      `json:"ticket_id"` // 0 if it has none, or a pruned one
	Receipt   string     `json:"receipt"`   // the gateway's id of it, or ""
	CreatedAt int64      `json:"created_at"`
	Seq       int64      `json:"seq"`

	state, atShop        string
	sent, byHand, awaits bool
}

// PartLine is an article of a Part.
type PartLine struct {
	SKU      string      `json:"sku"`
	Quantity json.Number `json:"quantity"`
	PutBack  json.Number `json:"put_back,omitempty"` // so much of Quantity returns to the stock with this part
}

// The values of part_refunds.state.
const (
	partInForce = "standing"
	partGivenUp = "given_up" // its money was discarded; its stock is put back all the same
	partUndone  = "undone"
)

// Counts reports whether a part is taken off the order's money. A rejected one is, until a person discards it, so that
// its retry always finds the money there.
func (p Part) Counts() bool { return p.state == partInForce || p.Status == "done" }

// OnAccount reports whether a part has lowered a debt, and moves no money.
func (p Part) OnAccount() bool { return exactly(p.ToAccount).Sign() > 0 }

// GivenBack is the account of an order's refunds, which guards, balances and totals read. Refunds that are pending, unknown or in review count.
type GivenBack struct {
	Currency string     `json:"currency"`
	Paid     string     `json:"paid"`
	InParts  string     `json:"in_parts"`
	AtShop   string     `json:"at_shop"`  // by the shop at its vendor, since the decision
	Whole    string     `json:"whole"`    // by the one refund of an order that was refused or taken back
	Total    string     `json:"total"`    // of those three
	GivenUp  string     `json:"given_up"` // parts that were discarded after the order was taken back: neither in Total nor in Left
	InDoubt  string     `json:"in_doubt"` // the shop may have given back so much more than AtShop
	Left     string     `json:"left"`
	Articles []LeftLine `json:"line_items"`
	Parts    []Part     `json:"parts"`
	Drawn    bool       `json:"-"` // the order has drawn an account down

	order   Order
	lowered []RefundSummary // the debt that the shop took off while the order was unpaid
}

// LeftLine is an article of an order, and how much of it no part has given back.
type LeftLine struct {
	SKU      string      `json:"sku"`
	Quantity json.Number `json:"quantity"`
	Back     json.Number `json:"given_back"`
	Left     json.Number `json:"left"`
}

// AnyLeft reports whether Left is above 0.
func (g GivenBack) AnyLeft() bool { return exactly(g.Left).Sign() > 0 }

// All reports whether money was given back or given up, and none is left.
func (g GivenBack) All() bool { return !g.AnyLeft() && exactly(g.Paid).Sign() > 0 }

// Doubtful reports whether a further amount would be too much if the shop has given back InDoubt too.
func (g GivenBack) Doubtful(amount string) bool {
	return SignOf(g.InDoubt) > 0 && together(exactly(g.Total), exactly(g.InDoubt), exactly(amount)).Cmp(exactly(g.Paid)) > 0
}

// amountOf is the amount of the part with a key, or else of the order's own refund.
func (g GivenBack) amountOf(key string) string {
	for _, p := range g.Parts {
		if p.Key == key {
			return p.Amount
		}
	}
	return g.Whole
}

// TooMuch reports whether Total is above Paid.
func (g GivenBack) TooMuch() bool { return exactly(g.Total).Cmp(exactly(g.Paid)) > 0 }

// Part returns the part with a caller's id.
func (g GivenBack) Part(id string) (Part, bool) {
	for _, p := range g.Parts {
		if p.ID == id {
			return p, true
		}
	}
	return Part{}, false
}

// reachedGateway tells whether a gateway may have made the refund of ticket t, though it is not in the ledger.
const reachedGateway = `EXISTS (SELECT 1 FROM attempts AS a WHERE a.ticket_id = t.id
	AND (a.kind = 'send' AND a.closed_seq = 0 AND ` + leftOpen + ` OR a.outcome IN ('pending', '` + FailedLater + `')))`

// By the primary key. The last column tells whether a gateway may ever have made the refund.
const sqlParts = `SELECT p.refund_id, p.effect_key, p.amount, p.to_account, p.line_items, p.restock, p.awaits_stock, p.at_shop, p.state, p.created_at, p.seq, coalesce(t.id, 0),
	CASE WHEN l.effect_key IS NOT NULL THEN 'done' WHEN p.state = 'undone' THEN 'undone' ELSE coalesce(t.status, 'done') END,
	coalesce((SELECT a.receipt FROM attempts AS a WHERE a.ticket_id = t.id AND length(a.receipt) > 0 ORDER BY a.id DESC LIMIT 1),
		(SELECT r.receipt FROM pruned_tickets AS r WHERE r.order_id = p.order_id AND r.effect_key = p.effect_key), ''),
	coalesce(l.how, '') = 'by hand', coalesce(l.how, 'local') <> 'local' OR ` + reachedGateway + `
	FROM part_refunds AS p LEFT JOIN outbox AS t ON t.idempotency_key = p.effect_key LEFT JOIN ledger AS l ON l.effect_key = p.effect_key
	WHERE p.order_id = $1 ORDER BY p.seq`

func (tx *Tx) parts(orderID string) ([]Part, error) {
	return collect(tx, sqlParts, []any{orderID}, func(scan func(...any) error, p *Part) error {
		var lines []byte
		if err := scan(&p.ID, &p.Key, &p.Amount, &p.ToAccount, &lines, &p.Restock, &p.awaits, &p.atShop, &p.state, &p.CreatedAt, &p.Seq,
			&p.TicketID, &p.Status, &p.Receipt, &p.byHand, &p.sent); err != nil {
			return err
		}
		return json.Unmarshal(lines, &p.Lines)
	})
}

// GivenBack adds up the refunds of an order.
func (tx *Tx) GivenBack(o Order) (g GivenBack, err error) {
	g = GivenBack{Currency: o.Currency, Paid: o.Amount, order: o}
	if g.Parts, err = tx.parts(o.OrderID); err != nil {
		return g, err
	}
	inParts, givenUp := new(big.Rat), new(big.Rat)
	for _, p := range g.Parts {
		if p.Counts() && p.Status == "discarded" {
			givenUp.Add(givenUp, exactly(p.Amount))
		} else if p.Counts() {
			inParts.Add(inParts, exactly(p.Amount))
		}
	}
	if err := tx.readDebt(&g); err != nil {
		return g, err
	}
	rest := remainder(exactly(o.Amount), together(inParts, givenUp))
	if o.Unpaid {
		g.splitDebt(rest)
	} else {
		err = tx.splitMoney(&g, rest)
	}
	others := together(exactly(g.AtShop), exactly(g.Whole))
	g.InParts, g.GivenUp, g.Total, g.Left = g.text(inParts), g.text(givenUp), g.text(together(inParts, others)), g.text(remainder(rest, others))
	g.Articles = articlesLeft(o, g.Parts)
	return g, err
}

func (g GivenBack) text(r *big.Rat) string { return amountLike(g.Paid, r) }

// GivenBackOf is GivenBack by an order's id. It returns ErrNotFound for an order that was not decided.
func (tx *Tx) GivenBackOf(orderID string) (GivenBack, error) {
	o, found, err := first(tx, sqlOrder, []any{orderID}, scanOrder)
	if err != nil || !found {
		return GivenBack{}, cmp.Or(err, ErrNotFound)
	}
	return tx.GivenBack(o)
}

const (
	sqlReachedGateway = `SELECT 1 FROM outbox AS t WHERE t.id = $1 AND ` + reachedGateway
	sqlPrunedPayload  = `SELECT refund FROM pruned_tickets WHERE order_id = $1 AND effect_key = $2 AND length(refund) > 0`
)

// wholeRefund is the amount of an order's own refund, and whether it may have been made. One that pruning has left no
// payload of gave back the rest.
func (tx *Tx) wholeRefund(o Order, rest *big.Rat) (amount *big.Rat, sent bool, err error) {
	key := Key(LedgerRefund, o.OrderID)
	t, found, err := tx.ticketByKey(key)
	if err != nil {
		return nil, false, err
	}
	switch sent, err = tx.inLedger(key); {
	case err != nil || !sent && (!found || t.Status == "discarded"):
		return new(big.Rat), false, err
	case !sent:
		sent, err = tx.find(sqlReachedGateway, []any{t.ID}, new(int64))
	case !found:
		if found, err = tx.find(sqlPrunedPayload, []any{o.OrderID, key}, &t.Payload); !found {
			return rest, true, err
		}
	}
	return Limit{Currency: o.Currency}.share(t.Payload), sent, err
}

func (tx *Tx) inLedger(key string) (bool, error) { return tx.find(sqlInLedger, []any{key}, new(bool)) }

func articlesLeft(o Order, parts []Part) []LeftLine {
	all := []LeftLine{}
	_ = json.Unmarshal(o.LineItems, &all) // lines that another client wrote unreadably can't be given back
	left := make(map[string]*big.Rat, len(all))
	for _, l := range all {
		left[l.SKU] = exactly(l.Quantity)
	}
	for _, p := range parts {
		for _, l := range p.Lines {
			if p.Counts() && left[l.SKU] != nil {
				left[l.SKU] = remainder(left[l.SKU], exactly(l.Quantity))
			}
		}
	}
	for i, l := range all {
		all[i].Left, all[i].Back = quantityOf(left[l.SKU]), quantityOf(remainder(exactly(l.Quantity), left[l.SKU]))
	}
	return all
}

var plainNumber = regexp.MustCompile(`^[0-9]{1,30}(\.[0-9]{1,30})?$`)

// exactly reads a plain decimal number. Any other text is 0.
func exactly[T ~string](text T) *big.Rat {
	r := new(big.Rat)
	if plainNumber.MatchString(string(text)) {
		r.SetString(string(text))
	}
	return r
}

func together(amounts ...*big.Rat) *big.Rat {
	sum := new(big.Rat)
	for _, a := range amounts {
		sum.Add(sum, a)
	}
	return sum
}

// remainder is a less b, and never below 0.
func remainder(a, b *big.Rat) *big.Rat {
	if a.Cmp(b) <= 0 {
		return new(big.Rat)
	}
	return new(big.Rat).Sub(a, b)
}

// amountLike writes r with the decimals of another amount.
func amountLike(other string, r *big.Rat) string {
	_, decimals, _ := strings.Cut(other, ".")
	return r.FloatString(len(decimals))
}

// quantityOf writes r with five decimals at most.
func quantityOf(r *big.Rat) json.Number {
	return json.Number(strings.TrimSuffix(strings.TrimRight(r.FloatString(5), "0"), "."))
}

package sample

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"comanda/e2e/internal/harness"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

var sampleCustomers = []struct{ id, name, limit string }{
	{"CUS-8", "Café La Peña", "50000.00"},
	{"CUS-9", "Hotel Mirador", "12000.00"},
	{"CUS-10", "Panadería San Ángel", "9000.00"},
	{"CUS-11", "José Ramírez", "8000.00"},
	{"CUS-7", "Fonda El Güero", "1000.00"},
	{"CUS-12", "Doña Lupe", "3000.00"},
	{Account, "Abarrotes Núñez", "20000.00"},
}

// Account is the customer who pays later.
const Account = "CUS-13"

// sampleSale is one order of the sample week.
type sampleSale struct {
	ago              time.Duration
	customer, amount string
	lines            []harness.Line
	refund           bool   // it is above the customer's limit
	refusal          string // of the gateway or the warehouse
}

// quietSales are a week without trouble, oldest first. They become ORD-3000 and so on.
func quietSales() (all []sampleSale) {
	for i := range 34 {
		left, coffee, tea := time.Duration(34-i), 1+i*7%11, 1+i*5%9
		s := sampleSale{ago: time.Hour + left*left*left*15*time.Second, customer: sampleCustomers[i%5].id,
			amount: fmt.Sprintf("%d.00", 180*coffee+65*tea), lines: []harness.Line{{SKU: "CF-ARA-500", Quantity: coffee}, {SKU: "TE-CHM-100", Quantity: tea}}}
		s.refund = s.customer == "CUS-7" && 180*coffee+65*tea > 1000
		all = append(all, s)
	}
	return append(all, sampleSale{50 * time.Minute, Account, "4500.00", []harness.Line{{SKU: "CF-ARA-500", Quantity: 25}}, false, ""})
}

// troubledSales are the same week, and a last hour in which orders need a person.
func troubledSales() []sampleSale {
	return append(quietSales(),
		sampleSale{42 * time.Minute, "CUS-12", "5409.00", []harness.Line{{SKU: "CF-ARA-500", Quantity: 28}, {SKU: "CF-DEC-250", Quantity: 3}}, true, "rejected: 402 insufficient funds"},
		sampleSale{31 * time.Minute, "CUS-7", "1800.00", []harness.Line{{SKU: "CF-ARA-500", Quantity: 10}}, true, "rejected: 402 insufficient funds"},
		sampleSale{23 * time.Minute, "CUS-9", "2460.00", []harness.Line{{SKU: "CF-DEC-250", Quantity: 20}}, false, "rejected: 422 out of stock"},
		sampleSale{12 * time.Minute, "CUS-10", "720.00", []harness.Line{{SKU: "CF-ARA-500", Quantity: 4}}, false, ""},
		sampleSale{11 * time.Minute, "CUS-10", "720.00", []harness.Line{{SKU: "CF-ARA-500", Quantity: 4}}, false, ""}, // a twin
	)
}

// SampleWeek writes Cumbre's customers and its past week into a new file. Its last hour has failed refunds and other trouble.
func SampleWeek(ctx context.Context, file string) error {
	return writeWeek(ctx, file, troubledSales())
}

// SampleQuietWeek is SampleWeek without the trouble, and ends a day ago. Its orders are older than the articles, so they would
// count among today's orders and not among today's sales.
func SampleQuietWeek(ctx context.Context, file string) error {
	sales := quietSales()
	for i := range sales {
		sales[i].ago += 24 * time.Hour
	}
	return writeWeek(ctx, file, sales)
}

// writeWeek writes into the file itself. An appliance dates orders by its own clock, so the past can't be sent to it.
func writeWeek(ctx context.Context, file string, sales []sampleSale) (err error) {
	now := time.Now()
	var ago atomic.Int64
	ago.Store(int64(sales[0].ago))
	db, err := store.Open(ctx, file, db.Options{Readers: 1, Synchronous: "OFF", Now: func() time.Time { return now.Add(-time.Duration(ago.Load())) }})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	if err := db.Update(ctx, setUpSampleShop); err != nil {
		return fmt.Errorf("set up the sample shop: %w", err)
	}
	for i, s := range sales {
		ago.Store(int64(s.ago))
		if err := db.Update(ctx, func(tx *outbox.Tx) error { return cmp.Or(s.record(tx, 3000+i), s.carryOut(tx)) }); err != nil {
			return fmt.Errorf("write a sample order: %w", err)
		}
	}
	return nil
}

func setUpSampleShop(tx *outbox.Tx) error {
	err := shop.In(tx).SetLetterhead(shop.Letterhead{Name: "Café Cumbre", Note: "Av. Hidalgo 12, Coatepec", Paper: shop.PaperPage}, "demo")
	for _, c := range sampleCustomers {
		err = cmp.Or(err, shop.In(tx).NameCustomer(c.id, c.name, "demo"), shop.In(tx).SetCredit(shop.Credit{CustomerID: c.id, Currency: "MXN", Limit: c.limit}, "demo"))
	}
	return cmp.Or(err, shop.In(tx).SetCustomerMode(Account, shop.ModeAccount, "demo"))
}

func (s sampleSale) record(tx *outbox.Tx, number int) error {
	lines, err := json.Marshal(s.lines)
	if err != nil {
		return err
	}
	id, event := fmt.Sprint("ORD-", number), fmt.Sprint("EVT-", number)
	o := &shop.Order{OrderID: id, EventID: event, CustomerID: s.customer, Amount: s.amount, Currency: "MXN", Category: "coffee", Priority: "normal",
		CreditOK: !s.refund, Decision: "inventory", LineItems: shop.JSON(lines), CreditSource: "book", Unpaid: s.customer == Account}
	body := harness.OrderBody(event, id, s.customer, s.amount, s.lines...)
	if o.Unpaid {
		body = strings.TrimSuffix(body, "}") + `,"unpaid":true}`
	}
	digest := sha256.Sum256([]byte(body))
	d := shop.Decision{Order: o, Draws: o.Unpaid, Event: shop.Event{EventID: event, OrderID: id, Body: shop.Text(body), Digest: digest[:], Outcome: "decided"}}
	for _, l := range s.lines {
		d.Tickets = append(d.Tickets, outbox.NewTicket{AggregateID: id, EffectType: outbox.TicketInventorySync,
			Payload: fmt.Sprintf(`{"sku":%q,"quantity":%d}`, l.SKU, l.Quantity), Key: outbox.Key(outbox.LedgerInventory, id, l.SKU)})
	}
	if s.refund {
		o.Decision = "refund"
		d.Tickets = []outbox.NewTicket{{AggregateID: id, EffectType: outbox.TicketIssueRefund, Payload: shop.RefundPayload(s.amount, "MXN"), Key: outbox.Key(outbox.LedgerRefund, id)}}
	}
	_, err = shop.In(tx).Record(d)
	return err
}

// carryOut plays the relay for the sale's tickets.
func (s sampleSale) carryOut(tx *outbox.Tx) error {
	c, err := tx.Claim(outbox.ClaimRequest{Holder: "demo", Limit: 10, Lease: time.Minute})
	switch {
	case err != nil || len(c.Tickets) == 0:
	case s.refusal != "":
		_, err = tx.MarkDead(c.Token, c.Tickets[0].ID, s.refusal)
	case s.refund:
		_, err = tx.SettleLocal(c.Token, c.Tickets, outbox.LedgerRefund)
	default:
		_, err = tx.SettleLocal(c.Token, c.Tickets, outbox.LedgerInventory)
	}
	return err
}

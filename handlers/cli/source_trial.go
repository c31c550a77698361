package cli

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"comanda/handlers/access/signature"
	"comanda/handlers/settings"
	"comanda/handlers/settings/config"
	"comanda/handlers/shop/mapping"
	"comanda/handlers/shop/order"
	"comanda/handlers/shop/source"
	"comanda/handlers/shop/triage"
	"comanda/handlers/text/strictjson"
	"comanda/schema/book"
	"comanda/store/outbox"
)

// trial is one delivery that `comanda source test` tries.
type trial struct {
	*session
	source    source.Config
	targets   []settings.TargetConfig
	workflows []config.Workflow
	header    http.Header
	body      []byte
	asked     []byte // nil without --asked
}

// line prints one finding with its label.
func (t *trial) line(what, says string) { t.printf("%-10s %s\n", what, t.show(says)) }

// signature is checked without its time: the delivery was saved a while ago.
func (t *trial) signature() {
	if t.source.ByList() {
		t.line("signature", "not checked: this source has no webhook")
		return
	}
	v, err := signature.OpenScheme(t.source.Signing(), "source "+t.source.Name, t.source.SecretFile)
	if err != nil {
		t.line("signature", "not checked: "+err.Error())
		return
	}
	switch err := v.Verify(signature.Request{Header: t.header, Body: t.body, Now: t.now()}); {
	case errors.Is(err, signature.ErrNoSignature):
		t.line("signature", "not checked: "+err.Error())
	case err != nil:
		t.line("signature", "WRONG, a server refuses this message: "+err.Error())
	case v.Open():
		t.line("signature", "none is asked for")
	default:
		t.line("signature", "good")
	}
}

// orders goes through the parts of the delivery.
func (t *trial) orders() error {
	if t.source.Map == "" {
		return t.ownFormat()
	}
	m, err := mapping.Compile(t.source.Rules())
	if err != nil {
		return err
	}
	parts, err := m.Split(t.ctx, t.body)
	if err != nil {
		return fmt.Errorf("this message would be set aside: %w", err)
	}
	if len(parts) == 0 {
		t.line("skipped", "an empty batch")
	}
	for i, part := range parts {
		if len(parts) > 1 {
			t.printf("\n%d of %d\n", i+1, len(parts))
		}
		d := mapping.Delivery{Body: part, Headers: t.source.Kept(t.header), Asked: t.asked}
		if t.source.Each != "" {
			d.Event = t.body
		}
		if err := t.part(m, d); err != nil {
			return err
		}
	}
	return nil
}

// ownFormat reads an order that came in comanda's own format.
func (t *trial) ownFormat() error {
	o, err := order.DecodeFrom(t.body, order.Sender{Prefix: t.source.Name + "/"})
	if err != nil {
		return fmt.Errorf("this message would be refused: %w", err)
	}
	return t.sale(&mapping.Sale{Order: o}, &book.Report{})
}

func (t *trial) part(m *mapping.Mapping, d mapping.Delivery) error {
	if t.source.AddsTickets() {
		return t.tickets(m, d)
	}
	l, skip, err := m.Lookup(t.ctx, d)
	if err == nil && l.Address != "" && d.Asked == nil {
		if strings.HasPrefix(l.Address, "/") {
			l.Address = strings.TrimSuffix(t.source.URL, "/") + l.Address
		}
		t.line("look-up", "GET "+l.Address)
		if !l.Optional {
			return errors.New("the order is in the vendor's answer to that lookup: save it as a file and name that by --asked")
		}
		t.line("", "the message is read without its answer; --asked names a file with one")
	}
	var result mapping.Result
	switch {
	case err != nil:
	case skip != nil:
		result = *skip
	default:
		result, err = m.Map(t.ctx, d, order.Sender{Prefix: t.source.Name + "/"})
	}
	if err != nil {
		return fmt.Errorf("this message would be set aside: %w", err)
	}
	switch result.Kind {
	case mapping.Skip:
		t.line("skipped", result.Why)
	case mapping.Gone:
		t.line("gone", result.OrderID+": "+result.Why)
		t.money(result.Report)
	case mapping.News:
		n := result.News
		t.line("news", strings.Join(strings.Fields(fmt.Sprintf("refund %s of %s: %s %s %s %s", n.Refund, n.OrderID, n.State, n.Amount, n.Currency, n.Says)), " "))
		t.money(result.Report)
	default:
		return t.sale(result.Sale, result.Report)
	}
	return nil
}

func (t *trial) sale(s *mapping.Sale, report *book.Report) error {
	o := s.Order
	says := fmt.Sprintf("%s  customer %s  %s %s", o.OrderID, o.CustomerID, o.Amount, o.Currency)
	for _, l := range o.Lines {
		says += "  " + l.Amount() + " × " + l.SKU
	}
	t.line("order", says)
	t.description(s)
	switch {
	case s.Collect:
		t.line("paid", "not yet: the shop is still to collect the money, and no refund goes out before")
	case s.PaidAt.IsZero():
		t.line("paid", "the vendor does not say when")
	default:
		t.line("paid", s.PaidAt.Format(time.RFC3339))
	}
	if !o.Deposit.IsZero() {
		t.line("deposit", fmt.Sprintf("%s %s are paid, and %s are on credit", o.Deposit, o.Currency, o.Rest()))
	}
	if report.Total != nil && !report.Total.Equal(o.Amount) {
		t.line("total", fmt.Sprintf("the order now costs %s %s", report.Total, o.Currency))
	}
	t.money(report)
	if !s.GivenBack.IsZero() {
		t.line("a person", fmt.Sprintf("decides, since %s %s were given back at the vendor already", s.GivenBack, o.Currency))
	}
	if t.source.Trial {
		t.line("on trial", "nothing of this is decided: take trial out of the settings to begin")
	}
	return t.outcomes(s)
}

// description shows how people will know the order.
func (t *trial) description(s *mapping.Sale) {
	rows := [][2]string{{"number", s.Number}, {"name", s.Buyer.Name}}
	for _, l := range s.Order.Lines {
		if sold := priced(l.Sold); sold != "" {
			rows = append(rows, [2]string{"article", l.SKU + ": " + sold})
		}
	}
	for _, row := range append(rows, [2]string{"shipping", priced(s.Shipping)}) {
		if row[1] != "" {
			t.line(row[0], row[1])
		}
	}
}

// outcomes shows the requests with credit and without. A shop that sells nothing on credit has the first alone.
func (t *trial) outcomes(s *mapping.Sale) error {
	if s.Order.Unpaid {
		t.line("unpaid", "it draws an account down; without credit it needs attention, and no money goes back")
		return t.outcome("credit", s, true)
	}
	if t.source.Credit != nil && !*t.source.Credit {
		return t.outcome("accepted", s, true)
	}
	if err := t.outcome("no credit", s, false); err != nil {
		return err
	}
	if err := t.outcome("credit", s, true); err != nil {
		return err
	}
	t.line("unknown", meaningOf(t.source).Credit)
	return nil
}

func (t *trial) outcome(what string, s *mapping.Sale, creditOK bool) error {
	if t.program.Preview == nil {
		t.line(what, map[bool]string{true: "the stock of each article is moved", false: "the money goes back"}[creditOK])
		return nil
	}
	tickets := triage.Sale{Sale: s}.Decide(creditOK).Tickets
	if len(tickets) == 0 {
		t.line(what, "nothing goes out: the order has no articles")
	}
	for _, ticket := range tickets {
		t.request(what, outbox.Outgoing{Work: outbox.Work{AggregateID: ticket.AggregateID, Payload: ticket.Payload, EffectKey: ticket.Key},
			LedgerType: t.program.LedgerTypes[ticket.EffectType], SaleRefs: strictjson.Text(s.Refs), CreatedAt: t.now().UnixMilli()})
	}
	return nil
}

// request shows the request that one ticket would send.
func (t *trial) request(what string, o outbox.Outgoing) {
	i := slices.IndexFunc(t.targets, func(c settings.TargetConfig) bool {
		return outbox.Family(c.Name) == o.LedgerType && (c.Serves() == nil || c.Serves()(o.Refs()["gateway"]))
	})
	if i < 0 && o.LedgerType == outbox.LedgerRefund {
		t.line(what, "nothing goes out: no [refund], so this needs attention: "+o.Payload)
		return
	}
	if i < 0 {
		t.line(what, fmt.Sprintf("nothing goes out: no [%s], so this is simulated: %s", o.LedgerType, o.Payload))
		return
	}
	request, err := t.program.Preview(t.ctx, t.targets[i], o)
	if err != nil {
		t.line(what, "it would go to review: "+err.Error())
	}
	for line := range strings.Lines(string(request)) {
		t.line(what, strings.TrimRight(line, "\r\n"))
		what = ""
	}
}

// money shows what a delivery says of a payment and its refunds.
func (t *trial) money(r *book.Report) {
	if len(r.Payments) > 0 {
		t.line("payment", strings.Join(r.Payments, ", also known as "))
	}
	for _, m := range r.Movements {
		t.movement(m)
	}
	switch {
	case r.AllBack:
		t.line("money", "all that is left of the payment counts as given back")
	case r.Ends == book.Released:
		t.line("money", "the payment was never taken, so nothing is left to give back")
	case r.Ends == book.Cancelled:
		t.line("money", "a refund of what is left needs attention")
	}
}

func (t *trial) movement(m book.Movement) {
	amount := strings.TrimSpace(cmp.Or(m.Amount, "an unreadable amount of") + " " + m.Currency)
	if m.Kind == book.Sum {
		t.line("refunds", amount+" in all, without ids")
		return
	}
	says := []string{amount, fmt.Sprintf("%s, says the %s", m.State, m.Teller)}
	for _, name := range [][2]string{{"the shop's id", m.OwnID}, {"the gateway's id", m.GatewayID}, {"comanda's key", m.Key}} {
		if name[1] != "" {
			says = append(says, name[0]+" "+name[1])
		}
	}
	for _, l := range m.Lines {
		says = append(says, l.Quantity.String()+" × "+l.SKU)
	}
	t.line(string(m.Kind), strings.Join(says, "  "))
}

package orders

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/page"
	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// undoRefundFor is how long a refund from the page waits before it leaves. The relay would be quicker than any undo.
const undoRefundFor = 15 * time.Second

// refundSheet is the form for a part refund, or its confirmation.
type refundSheet struct {
	Order      page.NamedOrder
	Back       shop.GivenBack
	CanRestock bool
	Restocks   bool // for all the order's articles; see acts.Restocks
	To         acts.Connected
	Fields     url.Values       // as typed: order, id, amount, shipping, restock, way, reference, and q0, q1… by article
	Plan       *acts.PartReport // of a confirmation
	Will       string
	Details    []string
	Waits      []string
	Copies     []news   // of a confirmation: if one is a refund of its own, less is left
	Lost       []string // see readLostMoney
	Wrong      string
}

// changePath leads from the confirmation back to the filled form.
func (s *refundSheet) changePath() string { return "/refund?" + s.Fields.Encode() }

// amountAlonePath leads to the form for a refund that names no article.
func amountAlonePath(l *page.Language, orderID string, amount money.Amount) string {
	return "/refund?" + url.Values{"order": {orderID}, "amount": {l.Decimal(amount.String())}}.Encode()
}

func readRefund(v *page.Visit, sent url.Values) (*refundSheet, error) {
	s := &refundSheet{Fields: keepFields(sent, refundField)}
	s.Fields.Set("id", cmp.Or(sent.Get("id"), page.NewFormID()))
	if s.Fields.Get("way") == byComanda {
		s.Fields.Del("way")
		s.Fields.Del("reference")
	}
	err := v.View(func(tx *outbox.Tx) (err error) {
		var found bool
		if s.Order, found, err = page.ReadNamed(tx, sent.Get("order")); err != nil || !found {
			return cmp.Or(err, outbox.ErrNotFound)
		}
		if s.Back, err = shop.In(tx).GivenBackOf(s.Order.OrderID); err != nil {
			return err
		}
		if s.CanRestock, err = shop.In(tx).CanRestockOrder(s.Order.OrderID); err != nil {
			return err
		}
		if s.Lost, err = readLostMoney(v, tx, s.Order.OrderID); err != nil {
			return err
		}
		var lines []shop.PartLine
		for _, a := range s.Back.Articles {
			lines = append(lines, shop.PartLine{SKU: a.SKU})
		}
		if s.Restocks, err = acts.Restocks(tx, s.Order.OrderID, lines); err != nil {
			return err
		}
		s.To, err = acts.ReadConnected(tx)
		return err
	})
	return s, err
}

// byComanda is the form's way for a refund that no person pays.
const byComanda = "comanda"

var refundField = regexp.MustCompile(`^(order|id|amount|shipping|restock|way|reference|q[0-9]+)$`)

// takeAll fills the form with all that is left.
func (s *refundSheet) takeAll(l *page.Language) {
	s.Fields.Set("amount", l.Decimal(s.Back.Left))
	for i, a := range s.Back.Articles {
		s.Fields.Set(quantityName(i), l.Decimal(string(a.Left)))
	}
}

func (s *refundSheet) part(l *page.Language, amount string) (n shop.NewPart, err error) {
	n = shop.NewPart{OrderID: s.Order.OrderID, ID: s.Fields.Get("id"), Amount: amount, Restock: s.Fields.Has("restock"), Wait: undoRefundFor,
		Way: book.Way(s.Fields.Get("way")), Reference: strings.TrimSpace(s.Fields.Get("reference"))}
	for i, a := range s.Back.Articles {
		n.Lines, err = appendTyped(l, n.Lines, s.Fields, i, a.SKU)
		if err != nil {
			return n, err
		}
	}
	return n, nil
}

// typedPart is the part that the form asks for. Without an amount it has the order's prices propose one.
func (s *refundSheet) typedPart(l *page.Language) (shop.NewPart, error) {
	typed := strings.TrimSpace(s.Fields.Get("amount"))
	if typed == "" {
		n, err := s.part(l, "")
		n.Shipping = s.Fields.Has("shipping")
		return n, err
	}
	amount, err := l.ReadMoney(typed, s.Back.Currency)
	if errors.As(err, new(page.NumberQuestion)) {
		return shop.NewPart{}, err
	}
	return s.part(l, amount.String()) // an unreadable one is 0, which is refused
}

// quantityName names the field for the quantity of the order's article number i.
func quantityName(i int) string { return "q" + strconv.Itoa(i) }

// appendTyped adds the order's article number i to lines, if the form has a quantity for it.
func appendTyped(l *page.Language, lines []shop.PartLine, form url.Values, i int, sku string) ([]shop.PartLine, error) {
	quantity, err := l.ReadQuantity(form.Get(quantityName(i)), till.Kilo) // an order does not name its units
	if err != nil {
		return nil, err
	}
	if strings.Trim(string(quantity), "0.") == "" {
		return lines, nil
	}
	return append(lines, shop.PartLine{SKU: sku, Quantity: json.Number(quantity)}), nil
}

// noGatewayWord chooses the warning about a refund for which there is no gateway.
func noGatewayWord(to acts.Connected) string {
	if to.HoldsRefunds {
		return "refund.held"
	}
	return "refund.simulated"
}

// describe words a part that is yet to be confirmed.
func (s *refundSheet) describe(l *page.Language, plan acts.PartReport) {
	p, word := plan.Part, "refund.will"
	switch {
	case p.ToAccount == p.Amount && !s.Back.Drawn:
		word = "refund.no_account"
	case p.ToAccount == p.Amount:
		word = "refund.will_account"
	case p.OnAccount():
		word = "refund.will_split"
	case plan.Way != "":
		word = "refund.will_by_hand"
	case s.To.HoldsRefunds:
		word = "refund.will_hold"
	case !s.To.Gateway:
		word = "refund.will_simulate"
	}
	s.Plan, s.Waits = &plan, l.WaitTexts(plan.Waits)
	if p.ToAccount != p.Amount {
		s.Details = detailsOf(l, plan.Way, s.Fields.Get("reference"))
	}
	s.Will = l.Say(word, "Sum", l.Amount(p.Amount, s.Back.Currency), "Debt", l.Amount(p.ToAccount, s.Back.Currency),
		"Out", l.Amount(p.Money(), s.Back.Currency))
	for _, line := range p.Lines {
		s.Details = append(s.Details, l.Decimal(string(line.Quantity))+" × "+s.Order.Articles.Of(line.SKU))
	}
	if plan.Proposal != nil && !plan.Proposal.Shipping.IsZero() {
		s.Details = append(s.Details, l.Say("order.shipping")+" "+l.Amount(plan.Proposal.Shipping.String(), s.Back.Currency))
	}
	putsBack := slices.ContainsFunc(p.Lines, func(l shop.PartLine) bool { return l.PutBack != "" })
	switch {
	case len(p.Lines) == 0:
	case !putsBack && p.Restock:
		s.Details = append(s.Details, l.Say("refund.back_already"))
	case !putsBack:
		s.Details = append(s.Details, l.Say("stock.kept"))
	case plan.Restocks:
		s.Details = append(s.Details, l.Say("refund.to_restock"))
	default:
		s.Details = append(s.Details, l.Say("refund.restock_by_hand"))
	}
}

// refundForm shows the form and, once that is sent, the confirmation. Both are GET and carry the refund's id, so Back
// works and a second confirmation counts once.
func (c *Pages) refundForm(v *page.Visit) error {
	s, err := readRefund(v, v.QueryParams())
	if err != nil {
		return err
	}
	if s.Back.Statement.AtTill {
		return v.Back(page.TillReturnPath(s.Order.OrderID))
	}
	step := v.QueryParam("step")
	isNew := !v.QueryParams().Has("id") // a form that was sent has its id, and its box stays as it was left
	if isNew && step == "" && s.CanRestock {
		s.Fields.Set("restock", "1")
	}
	if step == "all" {
		s.takeAll(v.Lang)
		return v.Back(s.changePath() + "&step=check")
	}
	if step != "" {
		part, err := s.typedPart(v.Lang)
		if err != nil {
			return refuseRefund(v, s, err)
		}
		plan, err := acts.GiveBack(v.Request().Context(), c.DB, part, true)
		if err != nil {
			return refuseRefund(v, s, err)
		}
		s.describe(v.Lang, plan)
		s.Copies = copiesOf(v, s.Back.Statement, s.Back.Statement.Copies(), s.changePath()+"&step=check")
	}
	return v.Show(http.StatusOK, "refund", page.Sheet{Body: newRefundView(v, s)})
}

// giveBack takes the amount as the confirmation has read it, whatever the visitor's region is by now.
func (c *Pages) giveBack(v *page.Visit) error {
	form, err := v.Form()
	if err != nil || form.Get("id") == "" {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	s, err := readRefund(v, form)
	if err != nil {
		return err
	}
	n, err := s.part(v.Lang, form.Get("confirmed"))
	if err != nil {
		return refuseRefund(v, s, err)
	}
	n.Who, n.Reason = v.Who(), strings.TrimSpace(form.Get("reason"))
	r, err := acts.GiveBack(v.Request().Context(), c.DB, n, false)
	if err != nil {
		return refuseRefund(v, s, err)
	}
	word := "refund.done"
	switch offDebt := r.Part.ToAccount == r.Part.Amount; {
	case r.Repeat:
		return v.Done(page.OrderPath(n.OrderID), v.Lang.Say("refund.repeat"))
	case r.Doubtful():
		word = "refund.in_doubt"
	case offDebt && !r.GivenBack.Drawn:
		word = "refund.no_account"
	case offDebt:
		word = "refund.done_account"
	case n.Way != "":
		return v.Done(page.OrderPath(n.OrderID), v.Lang.Say("refund.done_by_hand", "Sum", v.Lang.Amount(r.Part.Amount, s.Back.Currency)))
	case s.To.HoldsRefunds:
		word = "refund.done_held"
	case !s.To.Gateway:
		word = "refund.done_simulated"
	}
	text := v.Lang.Say(word, "Sum", v.Lang.Amount(r.Part.Amount, s.Back.Currency), "Seconds", int(undoRefundFor.Seconds()))
	return v.Done(page.OrderPath(n.OrderID), text, page.Undo{Path: "/refund/undo", Fields: url.Values{"order": {n.OrderID}, "id": {n.ID}}})
}

// formRefusal returns the refusal that a form about money shows, or else the error that ends the request. A form whose id
// is taken gets a new one.
func formRefusal(fields url.Values, err error) (*shop.PartRefusal, error) {
	r := acts.PartRefusal(err)
	switch {
	case errors.As(err, new(page.NumberQuestion)):
		return &shop.PartRefusal{Code: "which_number", Why: err.Error()}, nil
	case errors.As(err, new(acts.Problem)):
		return nil, page.Refusal{Status: http.StatusBadRequest, Word: "error.form", Detail: err.Error()}
	case r == nil:
		return nil, err
	case r.Code == "id_taken":
		fields.Set("id", page.NewFormID())
	}
	if r.Code == "too_many" && r.Left == "0" {
		r.Code = "all_back"
	}
	return r, nil
}

// refuseRefund shows the form again, as it was typed, with the reason.
func refuseRefund(v *page.Visit, s *refundSheet, err error) error {
	r, err := formRefusal(s.Fields, err)
	if err != nil {
		return err
	}
	if r.Code == "amount" && r.SKU != "" {
		r.Code = "unpriced"
	}
	s.Wrong = v.Lang.SayOr("refund.wrong."+r.Code, r.Why, "SKU", s.Order.Articles.Of(r.SKU), "Left", v.Lang.Decimal(r.Left),
		"Sum", v.Lang.Amount(cmp.Or(r.Left, s.Back.Left), s.Back.Currency))
	return v.Show(http.StatusUnprocessableEntity, "refund", page.Sheet{Body: newRefundView(v, s), Path: s.changePath()})
}

func (c *Pages) undoRefund(v *page.Visit) error {
	form, err := v.Form()
	if err != nil {
		return err
	}
	order := form.Get("order")
	r, err := acts.UndoPart(v.Request().Context(), c.DB, order, form.Get("id"), v.Who())
	if acts.PartRefusal(err) != nil {
		return v.Tell(page.OrderPath(order), &page.Flash{Text: v.Lang.Say("refund.too_late"), Warn: true})
	}
	if err != nil {
		return err
	}
	return v.Done(page.OrderPath(order), v.Lang.Say("refund.undone", "Sum", v.Lang.Amount(r.Part.Amount, r.GivenBack.Currency)))
}

// notePaid notes that an unpaid order on no account was paid. An order on an account is paid there, or would count twice.
func (c *Pages) notePaid(v *page.Visit) error {
	form, err := v.Form()
	if err != nil {
		return err
	}
	s, err := readRefund(v, form)
	if err != nil {
		return err
	}
	paid := !s.Order.Unpaid
	if !paid && !s.Back.Drawn {
		err = c.DB.Update(v.Request().Context(), func(tx *outbox.Tx) (err error) {
			paid, err = shop.In(tx).OrderPaid(s.Order.Order, v.Who())
			return err
		})
	}
	if err != nil || !paid {
		return cmp.Or[error](err, page.Refusal{Status: http.StatusConflict, Word: "refund.not_payable"})
	}
	return v.Done(s.changePath(), v.Lang.Say("refund.paid_done"))
}

package orders

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/page"
	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// moneySheet is an act on an order's money: its form if it needs one, and then its confirmation.
type moneySheet struct {
	book.Statement
	Named    page.NamedOrder
	Do       book.Action
	Fields   url.Values // as typed
	Asked    *Question  // that the act answers, or nil
	Copy     string     // says which copy the act parts, or ""
	Setting  *copySetting
	Title    string
	Partners []book.Refund
	Plan     *acts.MoneyReport // of a confirmation
	Will     string
	Details  []string // the way, the reference and the articles, as they were understood
	Warnings []string
	Lost     []string // see readLostMoney
	Wrong    string
	Back     string

	topic    book.Topic
	restocks bool // a real warehouse takes stock back
	goods    bool // the question holds goods, and no refund
	barred   bool // nothing that the form could say would be taken
	to       acts.Connected
}

// MoneyPath is the address of an act's page. pairs are further names and values.
func MoneyPath(orderID string, do book.Action, pairs ...any) string {
	return "/money?" + string(page.QueryWith(append([]any{"order", orderID, "do", do}, pairs...)...))
}

var moneyField = regexp.MustCompile(`^(order|do|id|question|return|refund|with|amount|way|reference|back|q[0-9]+)$`)

// hasForm reports whether the act needs more than a confirmation.
func (s *moneySheet) hasForm() bool {
	if s.barred {
		return false
	}
	return slices.Contains([]book.Action{book.ActPaid, book.ActNote, book.ActJoin}, s.Do) || (s.Do == book.ActCancel && s.topic == "")
}

// changePath leads from the confirmation back to the filled form.
func (s *moneySheet) changePath() string { return "/money?" + s.Fields.Encode() }

func (c *Pages) readMoneyAct(v *page.Visit, sent url.Values) (*moneySheet, error) {
	s := &moneySheet{Do: book.Action(sent.Get("do")), Fields: keepFields(sent, moneyField), Back: page.OwnPath(sent.Get("back"))}
	if !slices.Contains(acts.MoneyActs(), s.Do) {
		return nil, page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	err := v.View(func(tx *outbox.Tx) (err error) {
		if s.Statement, err = shop.In(tx).Statement(sent.Get("order")); err != nil {
			return err
		}
		if s.Named, _, err = page.ReadNamed(tx, s.OrderID); err != nil {
			return err
		}
		if s.to, err = acts.ReadConnected(tx); err != nil {
			return err
		}
		if s.Lost, err = readLostMoney(v, tx, s.OrderID); err != nil {
			return err
		}
		var lines []shop.PartLine
		for _, a := range s.Articles {
			lines = append(lines, shop.PartLine{SKU: a.SKU})
		}
		if s.restocks, err = acts.Restocks(tx, s.OrderID, lines); s.restocks {
			s.restocks, err = shop.In(tx).CanRestockOrder(s.OrderID)
		}
		return err
	})
	if s.Back == "/" {
		s.Back = page.OrderPath(s.OrderID)
	}
	s.Title = v.Lang.Say("money.offer." + s.word())
	if i := slices.IndexFunc(s.Questions, func(q book.Question) bool { return q.ID == sent.Get("question") }); i >= 0 {
		s.Asked, s.topic = new(WordQuestion(v.Lang, s.Statement, s.Questions[i])), s.Questions[i].Topic
		s.Asked.only(page.RowID(sent.Get("refund")))
		s.goods = s.topic == book.AskHeld && s.Questions[i].Return == ""
		s.Title = s.Asked.answerText(v.Lang, s.topic, s.Do)
	}
	if s.Do == book.ActJoin {
		s.Partners = partners(s.Statement, page.RowID(sent.Get("refund")), shownEntries)
	}
	if err != nil {
		return s, err
	}
	if s.word() == string(book.ActPart) {
		err = s.readCopy(v, c)
	}
	return s, err
}

// keepFields returns the fields of a form that have a known name and a value.
func keepFields(sent url.Values, known *regexp.Regexp) url.Values {
	kept := url.Values{}
	for name := range sent {
		if value := sent.Get(name); value != "" && known.MatchString(name) {
			kept.Set(name, value)
		}
	}
	return kept
}

// act is the form's act without its amount and its articles.
func (s *moneySheet) act() acts.MoneyAction {
	get := s.Fields.Get
	a := shop.MoneyAction{OrderID: s.OrderID, ID: get("id"), Do: s.Do, Question: get("question"), Return: get("return"), Refund: page.RowID(get("refund")),
		With: page.RowID(get("with")), Way: book.Way(get("way")), Reference: strings.TrimSpace(get("reference"))}
	return acts.MoneyAction{MoneyAction: a}
}

// actWithLines adds the articles whose quantities were typed.
func (s *moneySheet) actWithLines(l *page.Language) (a acts.MoneyAction, err error) {
	a = s.act()
	for i, article := range s.Articles {
		a.Lines, err = appendTyped(l, a.Lines, s.Fields, i, article.SKU)
		if err != nil {
			return a, err
		}
	}
	return a, nil
}

// moneyForm is GET /money. The act's id stands in the address from the first step on, so that Back, a reload and a second
// tap meet the same act.
func (c *Pages) moneyForm(v *page.Visit) error {
	s, err := c.readMoneyAct(v, v.QueryParams())
	switch {
	case err != nil:
		return err
	case s.AtTill && s.Do != book.ActSeen:
		return v.Back(page.TillReturnPath(s.OrderID))
	case !s.Fields.Has("id"):
		s.Fields.Set("id", page.NewFormID())
		return v.Back(s.changePath())
	case !s.hasForm() || v.QueryParam("step") != "":
		if err := s.preview(v); err != nil {
			return refuseMoneyAct(v, s, err)
		}
	case s.Do == book.ActPaid:
		if err := s.refuseInDoubt(v); err != nil {
			return refuseMoneyAct(v, s, err)
		}
	}
	return v.Show(http.StatusOK, "money", page.Sheet{Title: s.Title, Body: newMoneyView(v, s)})
}

// refuseInDoubt says before the form is filled in that a return can't be paid another way while its refund is in doubt.
func (s *moneySheet) refuseInDoubt(v *page.Visit) error {
	trial := s.act()
	trial.Way, trial.Reference = book.ByCash, ""
	_, err := trial.Carry(v.Request().Context(), v.Site.DB, true)
	refused := acts.PartRefusal(err)
	if refused != nil && refused.Code == "in_doubt" {
		s.barred = true
		return err
	}
	return nil // the next step tells of any other refusal
}

func (s *moneySheet) preview(v *page.Visit) error {
	l := v.Lang
	a, err := s.actWithLines(l)
	if err != nil {
		return err
	}
	if typed := s.Fields.Get("amount"); typed != "" {
		amount, err := l.ReadMoney(typed, s.Currency)
		if errors.As(err, new(page.NumberQuestion)) {
			return err
		}
		if err != nil {
			return &shop.PartRefusal{Code: "amount"}
		}
		a.Amount = amount.String()
	}
	plan, err := a.Carry(v.Request().Context(), v.Site.DB, true)
	if err != nil {
		return err
	}
	s.Plan, s.Will, s.Warnings = &plan, s.outcome(l, "money.will.", plan), l.WaitTexts(plan.Waits)
	s.Details = detailsOf(l, a.Way, a.Reference)
	for _, line := range a.Lines {
		s.Details = append(s.Details, l.Decimal(string(line.Quantity))+" × "+s.Named.Articles.Of(line.SKU))
	}
	if !plan.ToAccount.IsZero() {
		s.Warnings = append(s.Warnings, l.Say("refund.will_split", "Debt", l.Amount(plan.ToAccount.String(), s.Currency), "Out", l.Amount(plan.Amount.Sub(plan.ToAccount).String(), s.Currency)))
	}
	if !plan.Overpays.IsZero() {
		s.Warnings = append(s.Warnings, l.Say("money.overpays", "Sum", l.Amount(plan.Overpays.String(), s.Currency)))
	}
	if s.Do == book.ActCancel && s.restocks {
		s.Warnings = append(s.Warnings, l.Say("money.cancel_restocks"))
	} else if s.Do == book.ActCancel {
		s.Warnings = append(s.Warnings, l.Say("money.cancel_by_hand"))
	}
	if acts.Sends(s.Do) && !s.to.Gateway && !s.goods && !s.Paid.IsZero() {
		s.Warnings = append(s.Warnings, l.Say(noGatewayWord(s.to)))
	}
	if s.Do == book.ActNote && slices.ContainsFunc(s.Refunds, func(r book.Refund) bool { return r.Counts && r.Amount.Equal(plan.Amount) }) {
		s.Warnings = append(s.Warnings, l.Say("money.same_sum"))
	}
	return nil
}

// detailsOf repeats the way and the reference of a payment by hand.
func detailsOf(l *page.Language, way book.Way, reference string) (all []string) {
	if way != "" {
		all = append(all, l.Say("money.by."+string(way)))
	}
	if reference != "" {
		all = append(all, page.Visible(reference))
	}
	return all
}

// outcome says what the act will bring about, or has.
func (s *moneySheet) outcome(l *page.Language, tense string, r acts.MoneyReport) string {
	if s.Do == book.ActCancel && r.Amount.IsZero() {
		return l.Say(tense + "cancel_no_money")
	}
	if s.Do == book.ActNo && s.Asked != nil && s.Asked.isOfRest {
		return l.Say("money.still_owed", "Sum", l.Amount(r.Amount.String(), s.Currency))
	}
	return l.Say(tense+s.word(), "Sum", l.Amount(r.Amount.String(), s.Currency))
}

// word ends the ids of the act's messages.
func (s *moneySheet) word() string {
	switch {
	case s.goods:
		return "goods_" + string(s.Do)
	case s.Do == book.ActPart && s.Fields.Has("return"):
		return "unpay"
	}
	return string(s.Do)
}

// actOnMoney is POST /money. It acts on the sum that the confirmation showed, or not at all.
func (c *Pages) actOnMoney(v *page.Visit) error {
	form, err := v.Form()
	if err != nil {
		return err
	}
	shown, err := money.Parse(form.Get("confirmed"))
	if err != nil {
		return page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	s, err := c.readMoneyAct(v, form)
	if err != nil {
		return err
	}
	a, err := s.actWithLines(v.Lang)
	if err != nil {
		return refuseMoneyAct(v, s, err)
	}
	if s.Fields.Has("amount") {
		a.Amount = shown.String()
	}
	a.Shown, a.Who, a.Reason = &shown, v.Who(), strings.TrimSpace(form.Get("reason"))
	r, err := a.Carry(v.Request().Context(), c.DB, false)
	switch {
	case err != nil:
		return refuseMoneyAct(v, s, err)
	case r.Repeat:
		return v.Done(s.Back, v.Lang.Say("money.repeat"))
	}
	return v.Tell(s.Back, &page.Flash{Text: s.outcome(v.Lang, "money.done.", r), Notes: v.Lang.WaitTexts(r.Waits)})
}

// refuseMoneyAct shows the reason, above the form as it was typed.
func refuseMoneyAct(v *page.Visit, s *moneySheet, err error) error {
	r, err := formRefusal(s.Fields, err)
	if err != nil {
		return err
	}
	pairs := []any{"SKU", s.Named.Articles.Of(r.SKU), "Left", v.Lang.Decimal(r.Left), "Sum", v.Lang.Amount(cmp.Or(r.Left, s.Left.String()), s.Currency)}
	word := "money.wrong." + r.Code
	if r.Code == "amount" && s.Do == book.ActCancel {
		word = "money.wrong.cancel_amount"
	}
	s.Wrong = cmp.Or(v.Lang.SayOr(word, "", pairs...), v.Lang.SayOr("refund.wrong."+r.Code, r.Why, pairs...))
	return v.Show(http.StatusUnprocessableEntity, "money", page.Sheet{Title: s.Title, Body: newMoneyView(v, s), Path: s.changePath()})
}

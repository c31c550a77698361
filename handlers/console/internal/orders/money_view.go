package orders

import (
	"net/url"
	"strconv"

	"comanda/handlers/console/internal/page"
	"comanda/schema/book"
)

// moneyView is the page of an act on an order's money. It has one of Confirmation, Form and OrderHref.
type moneyView struct {
	Title    string
	Number   string
	OrderID  string
	Amount   string
	Asked    *Question // that the act answers, or nil
	Copy     string    // says which copy the act parts, or ""
	Lost     []string  // see readLostMoney
	Wrong    string
	IsRepeat bool

	Confirmation *moneyConfirmation
	Form         *moneyFormView
	OrderHref    string
}

type moneyConfirmation struct {
	Hidden     []hiddenField // all that the form has sent
	Confirmed  string        // the amount, as the POST reads it
	Outcome    outcomeView
	Warnings   []string
	ChangeHref string // "" for an act without a form
	BackHref   string
	Setting    *copySetting
}

// moneyFormView is the form of an act. A group of fields is nil if the act does not ask for it.
type moneyFormView struct {
	Hidden   []hiddenField
	About    string
	Partners *partnerFields
	Articles *moneyArticleFields
	Amount   *amountField
	ByHand   *byHandFields
	BackHref string
}

// partnerFields asks which refund is the same money.
type partnerFields struct {
	Choices []partnerChoice
}

type partnerChoice struct {
	ID        int64
	Amount    string
	At        int64
	Reference string
	IsChosen  bool
}

type moneyArticleFields struct {
	Legend     string
	Quantities []quantityField
}

// The page of a refund has the following views too.

// outcomeView says what a confirmed act will bring about, and how the form was understood.
type outcomeView struct {
	Text        string
	FirstDetail string // "" without any
	MoreDetails []string
}

// quantityField asks how many of an article come back.
type quantityField struct {
	Name    string // see quantityName
	Article string // made visible
	Hint    string
	SKU     string // "" if it is not shown
	Value   string
}

type amountField struct {
	Label      string
	Value      string
	IsRequired bool
}

// byHandFields ask how a person has paid the money back.
type byHandFields struct {
	Ways           []option
	HasWay         bool   // the form has sent one
	TillReturnHref string // "" in a shop without a till
	Reference      string
}

func newMoneyView(v *page.Visit, s *moneySheet) *moneyView {
	view := &moneyView{
		Title:    s.Title,
		Number:   s.Named.Number,
		OrderID:  s.OrderID,
		Amount:   v.Lang.Amount(s.Amount.String(), s.Currency),
		Asked:    s.Asked,
		Copy:     s.Copy,
		Lost:     s.Lost,
		Wrong:    s.Wrong,
		IsRepeat: s.Plan != nil && s.Plan.Repeat,
	}
	switch {
	case view.IsRepeat:
		view.OrderHref = page.OrderPath(s.OrderID)
	case s.Plan != nil:
		view.Confirmation = newMoneyConfirmation(s)
	case s.hasForm():
		view.Form = newMoneyFormView(v, s)
	default:
		view.OrderHref = page.OrderPath(s.OrderID)
	}
	return view
}

func newMoneyConfirmation(s *moneySheet) *moneyConfirmation {
	view := &moneyConfirmation{
		Hidden:    hiddenFields(s.Fields),
		Confirmed: s.Plan.Amount.String(),
		Outcome:   newOutcomeView(s.Will, s.Details),
		Warnings:  s.Warnings,
		BackHref:  s.Back,
		Setting:   s.Setting,
	}
	if s.hasForm() {
		view.ChangeHref = s.changePath()
	}
	return view
}

func newMoneyFormView(v *page.Visit, s *moneySheet) *moneyFormView {
	l := v.Lang
	form := &moneyFormView{Hidden: hiddenFields(s.fixedFields()), About: l.Say("money.about." + string(s.Do)), BackHref: s.Back}
	if s.Do == book.ActJoin {
		form.Partners = newPartnerFields(l, s)
		return form
	}
	if len(s.Articles) > 0 && s.Do != book.ActPaid {
		form.Articles = newMoneyArticleFields(l, s)
	}
	if s.Asked == nil { // a question has its own amount
		form.Amount = &amountField{
			Label:      l.Say("money.amount."+string(s.Do), "Currency", s.Currency),
			Value:      s.Fields.Get("amount"),
			IsRequired: s.Do == book.ActNote,
		}
	}
	if s.Do != book.ActCancel {
		form.ByHand = newByHandFields(v, s.OrderID, s.Fields)
	}
	return form
}

// fixedFields are the fields that the form does not ask for.
func (s *moneySheet) fixedFields() url.Values {
	fixed := url.Values{}
	for _, name := range []string{"order", "do", "id", "question", "return", "refund", "back"} {
		if s.Fields.Has(name) {
			fixed[name] = s.Fields[name]
		}
	}
	return fixed
}

func newPartnerFields(l *page.Language, s *moneySheet) *partnerFields {
	fields := &partnerFields{}
	for _, r := range s.Partners {
		fields.Choices = append(fields.Choices, partnerChoice{
			ID:        r.ID,
			Amount:    l.Amount(r.Amount.String(), s.Currency),
			At:        r.At,
			Reference: r.Reference,
			IsChosen:  strconv.FormatInt(r.ID, 10) == s.Fields.Get("with"),
		})
	}
	return fields
}

func newMoneyArticleFields(l *page.Language, s *moneySheet) *moneyArticleFields {
	fields := &moneyArticleFields{Legend: l.Say("refund.articles")}
	if s.Do == book.ActCancel {
		fields.Legend = l.Say("money.only_these")
	}
	for i, a := range s.Articles {
		if a.Left.IsZero() {
			continue
		}
		fields.Quantities = append(fields.Quantities, quantityField{
			Name:    quantityName(i),
			Article: s.Named.Articles.Of(a.SKU),
			Hint:    l.Say("refund.up_to", "Left", l.Decimal(a.Left.Short().String())),
			Value:   s.Fields.Get(quantityName(i)),
		})
	}
	return fields
}

func newOutcomeView(text string, details []string) outcomeView {
	if len(details) == 0 {
		return outcomeView{Text: text}
	}
	return outcomeView{Text: text, FirstDetail: details[0], MoreDetails: details[1:]}
}

func newByHandFields(v *page.Visit, orderID string, sent url.Values) *byHandFields {
	fields := &byHandFields{HasWay: sent.Has("way"), Reference: sent.Get("reference")}
	for _, way := range []book.Way{book.ByCash, book.ByTransfer, book.ByGateway} {
		value := string(way)
		fields.Ways = append(fields.Ways, option{Value: value, Label: v.Lang.Say("money.by." + value), IsChosen: value == sent.Get("way")})
	}
	if v.Uses.Sells {
		fields.TillReturnHref = page.TillReturnPath(orderID)
	}
	return fields
}

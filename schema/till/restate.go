package till

import (
	"cmp"
	"slices"

	"comanda/schema/money"
)

// Restated is an entry's figures after the corrections that were booked later. The journal works it out when it reads the
// entry, whose own figures stay as they were booked.
type Restated struct {
	Total    money.Amount  `json:"total"`
	Closing  *Count        `json:"closing,omitempty"`
	Handover *Handover     `json:"handover,omitempty"`
	By       []CorrectedBy `json:"by"` // oldest first
}

// CorrectedBy is a correction that has changed an entry's figures.
type CorrectedBy struct {
	Number Number `json:"number"`
	Of     Number `json:"of"` // the entry with the typing error, which may be another one of the shift
	Who    string `json:"who"`
	At     int64  `json:"at"`
	Note   string `json:"note,omitempty"`
}

// IsTyped reports whether an entry of this kind has an amount of cash that a person has typed, and the owner can correct.
func (k Kind) IsTyped() bool { return k == Float || k == CashIn || k == CashOut || k == Closing }

// Current returns the entry with its corrected figures in place of the booked ones.
func (e Entry) Current() Entry {
	r := e.Restated
	if r == nil {
		return e
	}
	e.Total = r.Total
	e.Closing = r.Closing
	e.Handover = r.Handover
	if e.Kind != Closing {
		e.Payments = []Paid{}
		e.pay(Cash, e.Total)
	}
	return e
}

// WasMistyped reports whether the entry's own figure was corrected.
func (e Entry) WasMistyped() bool {
	return e.Restated != nil && slices.ContainsFunc(e.Restated.By, func(by CorrectedBy) bool { return by.Of == e.Number })
}

// After returns the entry as it stands after one more correction. It is unchanged unless the correction restates it.
func (e Entry) After(correction Entry) Entry {
	c := correction.Corrects
	if c == nil || !slices.Contains(c.Restates, e.Seq) {
		return e
	}
	of, _ := ParseNumber(c.Of) // the journal wrote it
	now := e.Current()
	r := Restated{Total: now.Total}
	if of == e.Number {
		r.Total = c.Is
	}
	r.Handover = now.Handover.after(c, of, e)
	if now.Closing != nil {
		count := *now.Closing
		count.Counted = r.Total
		count.Sums = count.Sums.Add(c.Change())
		if of == e.Number && c.Stays != nil {
			count.Stays = new(c.Stays.Is)
		}
		count.settle(r.Handover)
		r.Closing = &count
	}
	if e.Restated != nil {
		r.By = slices.Clone(e.Restated.By)
	}
	r.By = append(r.By, CorrectedBy{Number: correction.Number, Of: of, Who: correction.Who, At: correction.At, Note: correction.Note})
	e.Restated = &r
	return e
}

// after returns the handover of an entry once the entry with the number of is corrected.
func (h *Handover) after(c *Corrected, of Number, e Entry) *Handover {
	if h == nil {
		return nil
	}
	changed := *h
	isItsFloat := of.Kind == Float && (of == h.Float || of == e.Number)
	if isItsFloat {
		changed.Counted = new(c.Is)
	}
	if of == h.Closing && c.Stays != nil {
		changed.Left = c.Stays.Is
	}
	changed.settle()
	return &changed
}

// Change is what a correction adds to the sums of the drawer and of the day of its entry. It is empty unless that entry is
// a float, or cash that went in or out.
func (c *Corrected) Change() Sums {
	if c == nil || c.Subject != OfEntry {
		return nil
	}
	of, _ := ParseNumber(c.Of) // the journal wrote it
	if of.Kind == Closing {
		return nil
	}
	more := c.Is.Sub(c.Was)
	return Sums{{Kind: of.Kind, Amount: more}, {Kind: of.Kind, Way: Cash, Amount: more}}
}

// Recounted is a corrected figure beside the one of Corrected.
type Recounted struct {
	Was money.Amount `json:"was"`
	Is  money.Amount `json:"is"`
}

// CashCorrection asks to correct the amount of an entry, or of a charge on an account. Its till and currency are ignored.
type CashCorrection struct {
	Request
	Number   string `json:"entry"`     // of a closing, a float, or cash that went in or out; or of a correction of one
	Charge   int64  `json:"charge"`    // in place of Number: the sequence number of a charge on an account
	Was      Typed  `json:"was"`       // the figure that the owner saw
	Amount   Typed  `json:"amount"`    // the right one
	StaysWas Typed  `json:"stays_was"` // of a closing, with Stays
	Stays    Typed  `json:"stays"`     // "" leaves it as it is
	Note     string `json:"note"`      // the reason
}

// Digest is the same for requests that ask for the same correction.
func (c CashCorrection) Digest() string {
	c.Request = Request{ID: c.ID}
	if n, is := ParseNumber(c.Number); is {
		c.Number = n.String()
	}
	for _, typed := range []*Typed{&c.Was, &c.Amount, &c.StaysWas, &c.Stays} {
		*typed = typed.canonical()
	}
	return digestOf(c)
}

// OfEntry works out the correction of an entry, which must come with its earlier corrections.
func (c CashCorrection) OfEntry(wrong Entry) (Entry, error) {
	name := wrong.Number.String()
	if !wrong.Kind.IsTyped() {
		return Entry{}, Refuse(NotCorrectable, name, "",
			"%s can't be corrected: take a sale back by a return, and a payment on its customer's page", name)
	}
	now := wrong.Current()
	c.Till = wrong.Till
	e, err := c.begin(Corrected{Subject: OfEntry, Of: name, Was: now.Total}, wrong.Currency)
	if err != nil {
		return e, err
	}
	e.Drawer = wrong.Drawer
	e.Corrects.Restates = []int64{wrong.Seq}
	e.Corrects.Stays, err = c.recountStays(now)
	if err != nil {
		return e, err
	}
	if now.Closing != nil {
		if err := wrong.After(e).Restated.Closing.checkStays(); err != nil {
			return e, err
		}
	}
	return e, e.Corrects.checkChanges()
}

// OfCharge works out the correction of a charge that stands at an amount.
func (c CashCorrection) OfCharge(seq string, amount money.Amount, in Currency) (Entry, error) {
	if c.Stays != "" || c.StaysWas != "" {
		return Entry{}, Refuse(BadRequest, "", "", "only a closing says what stays")
	}
	c.Till = ""
	e, err := c.begin(Corrected{Subject: OfDebt, Of: seq, Was: amount}, in)
	if err != nil {
		return e, err
	}
	return e, e.Corrects.checkChanges()
}

// begin takes the subject with its present figure in Was.
func (c CashCorrection) begin(corrected Corrected, in Currency) (Entry, error) {
	e, err := c.Entry(Correction, in)
	if err != nil {
		return e, err
	}
	e.Note, err = plainText("a note", c.Note, mostNote)
	if err != nil {
		return e, err
	}
	if e.Note == "" {
		return e, Refuse(NoReason, "", "", "say in the note why the figure is corrected")
	}
	corrected.Is, err = c.Amount.Money(in)
	if err != nil {
		return e, err
	}
	e.Corrects = &corrected
	return e, checkSeen(c.Was, corrected.Was)
}

// recountStays returns nil if what stays is not corrected.
func (c CashCorrection) recountStays(now Entry) (*Recounted, error) {
	if cmp.Or(c.Stays, c.StaysWas) == "" {
		return nil, nil
	}
	if now.Closing == nil || now.Closing.Stays == nil {
		return nil, Refuse(BadRequest, now.Number.String(), "", "%s did not say what stays in the drawer, so leave stays out", now.Number)
	}
	if c.Stays == "" || c.StaysWas == "" {
		return nil, Refuse(BadRequest, "", "", "to correct what stays, give both stays_was, the figure that you saw, and stays")
	}
	was := *now.Closing.Stays
	is, err := c.Stays.Money(now.Currency)
	if err != nil {
		return nil, err
	}
	if err := checkSeen(c.StaysWas, was); err != nil {
		return nil, err
	}
	if is.Equal(was) {
		return nil, nil
	}
	return &Recounted{Was: was, Is: is}, nil
}

// checkSeen refuses a correction of a figure that another user has corrected meanwhile.
func checkSeen(seen Typed, now money.Amount) error {
	amount, ok := seen.number()
	if !ok {
		return Refuse(BadAmount, string(seen), "", "%.40q is no amount: name the figure that you saw, beside the right one", seen)
	}
	if !amount.Equal(now) {
		return Refuse(FigureChanged, "", now.String(), "the figure is %s now, not %s: look at it again", now, amount.Like(now))
	}
	return nil
}

func (c *Corrected) checkChanges() error {
	if c.Is.Equal(c.Was) && c.Stays == nil {
		return Refuse(SameFigure, "", c.Is.String(), "the figure is %s already, so there is nothing to correct", c.Is)
	}
	return nil
}

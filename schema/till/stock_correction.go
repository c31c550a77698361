package till

import "comanda/schema/money"

// StockCorrection asks to correct a mistyped cost of an article, or the quantity of one of its deliveries, losses or counts.
type StockCorrection struct {
	Request
	Subject Subject `json:"subject"` // OfCost or OfQuantity
	// Seq names the cost or the movement. For a cost, nil is the article's present one.
	Seq    *int64 `json:"seq"`
	Was    Typed  `json:"was"` // the figure that the person saw; a cost is without tax
	Is     Typed  `json:"is"`
	Reason string `json:"reason"`
}

// Digest is the same for requests that ask for the same correction of the article with a code.
func (c StockCorrection) Digest(sku string) string {
	c.Request = c.canonical()
	c.Was = c.Was.canonical()
	c.Is = c.Is.canonical()
	return digestOf([]any{sku, c})
}

// Reckon makes the entry that corrects a figure. a is the article as the figure has it, of is Corrected.Of, and stands is
// the figure with its earlier corrections.
func (c StockCorrection) Reckon(a Article, of string, stands money.Amount) (Entry, error) {
	e, err := c.Entry(Correction, a.Currency)
	if err != nil {
		return e, err
	}
	is, err := c.figure(a)
	if err != nil {
		return e, err
	}
	e.Note, err = plainText("a reason", c.Reason, mostNote)
	if err != nil {
		return e, err
	}
	if e.Note == "" {
		return e, Refuse(NoReason, "", "", "give the reason for the correction")
	}
	was, isNumber := c.Was.number()
	if !isNumber {
		return e, Refuse(BadRequest, string(c.Was), "", `give the figure that you have seen as "was"`)
	}
	if !was.Equal(stands) {
		return e, Refuse(FigureChanged, a.Name, stands.String(), "this figure of %q is %s, and not %s: look at it again", a.Name, stands, was)
	}
	if is.Equal(stands) {
		return e, Refuse(SameFigure, a.Name, stands.String(), "this figure of %q is %s already: give the right one", a.Name, stands)
	}
	e.Corrects = &Corrected{Subject: c.Subject, Of: of, Was: stands, Is: is}
	return e, nil
}

// figure reads the right figure. A quantity may be 0, which takes the movement back.
func (c StockCorrection) figure(a Article) (money.Amount, error) {
	if c.Subject == OfCost {
		return c.Is.Cost(a.Currency)
	}
	m, err := StockAction{ID: c.ID, Kind: Counted, Quantity: c.Is}.Move(a)
	return m.Quantity, err
}

// IsOfStock reports whether an entry corrects a cost or a quantity of stock. No cashier may read such an entry.
func (e Entry) IsOfStock() bool {
	return e.Corrects != nil && (e.Corrects.Subject == OfCost || e.Corrects.Subject == OfQuantity)
}

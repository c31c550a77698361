package till

import "comanda/schema/money"

// Subject is the kind of figure that a correction corrects.
type Subject string

// The subjects, each with the meaning of Corrected.Of.
const (
	OfEntry Subject = "entry" // the number of a closing, a float, or cash that went in or out
	OfDebt  Subject = "debt"  // the sequence number of a charge on a customer's account
	OfCost  Subject = "cost"  // an article's permanent id

	OfQuantity Subject = "quantity" // the sequence number of a delivery, a loss or a count
)

// Corrected is what a correction changes. The wrong figure stays where it was booked.
type Corrected struct {
	Subject Subject      `json:"subject"`
	Of      string       `json:"of"`
	Was     money.Amount `json:"was"`
	Is      money.Amount `json:"is"`

	Stays    *Recounted `json:"stays,omitempty"`    // of a closing, if that is corrected
	Restates []int64    `json:"restates,omitempty"` // the sequence numbers of the entries whose figures it changes
}

// Key is the same for all corrections of one figure, and "" for nil.
func (c *Corrected) Key() string {
	if c == nil {
		return ""
	}
	return string(c.Subject) + ":" + c.Of
}

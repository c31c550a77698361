package till

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"comanda/schema/money"
)

// Kind is the kind of an act at a till.
type Kind string

// The kinds of entries.
const (
	Sale      Kind = "sale"
	Return    Kind = "return"
	Payment   Kind = "payment"   // of a customer's debt
	Unpayment Kind = "unpayment" // a payment that was noted by mistake is taken back
	Float     Kind = "float"     // the cash with which a drawer begins
	CashIn    Kind = "in"
	CashOut   Kind = "out"
	Closing   Kind = "closing"

	DrawerOpened Kind = "no_sale"    // the drawer is opened without any money to book
	Void         Kind = "void"       // goods were rung up, and then not sold
	Correction   Kind = "correction" // the owner corrects a typing error
	Delivery     Kind = "delivery"   // goods are received at the till
)

// Kinds are all that there are, in the order of a closing.
func Kinds() []Kind {
	return []Kind{Float, Sale, Return, Payment, Unpayment, CashIn, CashOut, Closing, DrawerOpened, Void, Correction, Delivery}
}

// IsMemo reports whether an entry of this kind only records that something happened. It is in no sum, and opens no drawer.
func (k Kind) IsMemo() bool {
	return k == DrawerOpened || k == Void || k == Correction || k == Delivery
}

// PaysOut reports whether money leaves the shop by an entry of this kind.
func (k Kind) PaysOut() bool { return k == Return || k == Unpayment || k == CashOut }

// letter stands before the count in the number of an entry. A sale has none.
func (k Kind) letter() string {
	return kindLetters[k]
}

var kindLetters = map[Kind]string{
	Return: "R", Payment: "P", Unpayment: "U", Float: "F", CashIn: "I", CashOut: "O", Closing: "Z",
	DrawerOpened: "N", Void: "V", Correction: "C", Delivery: "D",
}

// Way is how money is paid at a till. Card and Transfer are only noted.
type Way string

// The ways.
const (
	Cash     Way = "cash"
	Card     Way = "card"
	Transfer Way = "transfer"
	Account  Way = "account"
)

// Ways are all that there are. A new one also needs:
//   - here: its share in pay.go and return.go, and the calls of Way.Check
//   - the book: a book.Way with ByHand, a step that widens the constraint movements_way in both databases, and its text
//     in store/views/timeline_money.go
//   - handlers: the lists in report/receipts.go and openapi.json
//   - the console: the lists in closing_document.go, till_return.html, till.pay.js and till.drawer.js, and a twin of each word whose id
//     ends in ".card" in the files till, paper and sales
func Ways() []Way { return []Way{Cash, Card, Transfer, Account} }

// Paid is money that came or went in one way. Cash is counted without the change.
type Paid struct {
	Way    Way          `json:"way"`
	Amount money.Amount `json:"amount"`
}

// Line is a line of a receipt. Amounts include tax.
type Line struct {
	SKU      string       `json:"sku,omitempty"` // "" for a free line
	Name     string       `json:"name"`
	Unit     Unit         `json:"unit"`
	Quantity money.Amount `json:"quantity"`
	Price    money.Amount `json:"price"`               // of one unit, before the discount
	Listed   money.Amount `json:"list_price,omitzero"` // the article's price, if the cashier has changed it
	Discount money.Amount `json:"discount,omitzero"`
	Total    money.Amount `json:"total"`
	TaxRate  money.Amount `json:"tax_rate"`
	Tax      money.Amount `json:"tax"`            // all of it, FirstTax included
	Of       int          `json:"line,omitempty"` // of a return: the line of the sale, from 1

	FirstTaxRate money.Amount `json:"first_tax_rate,omitzero"` // TaxRate is due on this tax too
	FirstTax     money.Amount `json:"first_tax,omitzero"`

	// These are the article's at the moment of the sale, in a return too.
	Cost       *money.Amount `json:"-"` // of one unit, without tax; nil is none. CostedLine has it in its JSON.
	Department string        `json:"department,omitempty"`
}

// Entry is one act in the journal. It is never changed.
type Entry struct {
	Seq        int64        `json:"seq"`
	Kind       Kind         `json:"kind"`
	ID         string       `json:"id"`
	Number     Number       `json:"number"` // empty in a preview
	Till       string       `json:"till"`
	Drawer     int64        `json:"drawer"`
	OrderID    string       `json:"order_id,omitempty"`
	CustomerID string       `json:"customer_id,omitempty"` // is read from the order or the account
	Currency   Currency     `json:"currency"`
	Lines      []Line       `json:"line_items"`
	Total      money.Amount `json:"total"`    // of a closing: the cash that was counted
	Payments   []Paid       `json:"payments"` // they add up to Total and Rounding; a closing has none
	Rounding   money.Amount `json:"rounding"`
	Change     money.Amount `json:"change"`
	Closing    *Count       `json:"closing,omitempty"`
	Note       string       `json:"note,omitempty"`
	Who        string       `json:"who"`
	Approver   string       `json:"approver,omitempty"` // the owner who allowed it, if it was beyond Who's rights
	At         int64        `json:"at"`
	Details

	Restated *Restated `json:"corrected,omitempty"` // nil unless a correction has changed its figures

	CustomerName string `json:"customer_name,omitempty"` // as the book has it now; it is not stored with the entry

	Digest string `json:"-"` // of its request
}

// Customer is what people call the entry's customer, or "".
func (e Entry) Customer() string { return cmp.Or(e.CustomerName, e.CustomerID) }

// Details are the members that few entries have. The journal stores them as one JSON object.
type Details struct {
	Corrects *Corrected `json:"corrects,omitempty"` // of a correction
	Voided   *Voided    `json:"void,omitempty"`     // of a void

	// Handover is of the first float and of the closing of a shift whose last closing has said what stays.
	Handover       *Handover `json:"handover,omitempty"`
	IsFurtherFloat bool      `json:"further_float,omitempty"` // it adds to a float, or to cash that was left and not counted

	// StandsWith names who answers for the entry in place of Who: those who worked a closing's drawer, the cashier who had
	// a voided cart, or the one whose payment is taken back.
	StandsWith []string `json:"stands_with,omitempty"`

	OtherWay money.Amount `json:"other_way,omitzero"` // of a return: so much went back in another way than it had come

	ToCount     bool         `json:"to_count,omitempty"`     // of DrawerOpened: it is the one that the next count allows
	IdleOpening *IdleOpening `json:"idle_opening,omitempty"` // of a float or a closing

	// InUnusedCurrency is of a float or a closing in another currency than the articles', in which no customer was served
	// in this shift. The drawer opens for it all the same, and the shop's own cash is not counted.
	InUnusedCurrency bool `json:"unused_currency,omitempty"`
}

// IdleOpening is an opening of the drawer to count it, after which customers were served or much time passed before the count.
type IdleOpening struct {
	Number Number `json:"number"`
	Who    string `json:"who"`
}

// By is the amount that was paid in a way.
func (e Entry) By(w Way) money.Amount {
	sum := e.Currency.Zero()
	for _, p := range e.Payments {
		if p.Way == w {
			sum = sum.Add(p.Amount)
		}
	}
	return sum
}

// Exactly is By without the rounding of cash. Over all ways it adds up to Total.
func (e Entry) Exactly(w Way) money.Amount {
	if w == Cash {
		return e.By(w).Sub(e.Rounding)
	}
	return e.By(w)
}

func (e *Entry) pay(w Way, amount money.Amount) {
	if !amount.IsZero() {
		e.Payments = append(e.Payments, Paid{w, amount.Like(e.Currency.Zero())})
	}
}

// TaxSum is the share of an entry that has one tax rate, or one pair of them.
type TaxSum struct {
	Rate  money.Amount `json:"rate"`
	Total money.Amount `json:"total"`
	Tax   money.Amount `json:"tax"` // FirstTax included

	FirstRate money.Amount `json:"first_rate,omitzero"` // of lines with two taxes
	FirstTax  money.Amount `json:"first_tax,omitzero"`
}

// CompareRates orders sums by their rates. It is 0 for two that can be added up.
func (s TaxSum) CompareRates(other TaxSum) int {
	return cmp.Or(s.Rate.Cmp(other.Rate), s.FirstRate.Cmp(other.FirstRate))
}

// Plus adds the amounts of a sum with the same rates.
func (s TaxSum) Plus(other TaxSum) TaxSum {
	s.Total, s.Tax, s.FirstTax = s.Total.Add(other.Total), s.Tax.Add(other.Tax), s.FirstTax.Add(other.FirstTax)
	return s
}

// Taxes adds the lines up by their rates, the lowest first.
func (e Entry) Taxes() (all []TaxSum) {
	for _, l := range e.Lines {
		sum := TaxSum{Rate: l.TaxRate, Total: l.Total, Tax: l.Tax, FirstRate: l.FirstTaxRate, FirstTax: l.FirstTax}
		i, found := slices.BinarySearchFunc(all, sum, TaxSum.CompareRates)
		if found {
			all[i] = all[i].Plus(sum)
		} else {
			all = slices.Insert(all, i, sum)
		}
	}
	return all
}

// Request is the part that all requests for an entry have.
type Request struct {
	ID       string   `json:"id"`       // the caller's, unique for the kind of act: a repeat counts once
	Till     string   `json:"till"`     // "" is FirstTill
	Currency Currency `json:"currency"` // seldom needed: a sale has its articles', and other acts the shop's
	Who      string   `json:"-"`
	Cashier  Cashier  `json:"-"` // whose rights the act is held against
}

// FirstTill is the name of the till of a request that names none.
const FirstTill = "1"

// TillName is the form in which a till's name is kept: "Caja  2" and "caja 2" are one till.
func TillName(name string) (string, error) {
	name, err := plainText("a till's name", strings.ToLower(name), mostTill)
	return cmp.Or(name, FirstTill), err
}

func (r Request) canonical() Request {
	r.Till, _ = TillName(r.Till)
	return r
}

// Check refuses an id or a till's name that can't be kept.
func (r Request) Check() error {
	_, err := TillName(r.Till)
	return cmp.Or(checkID("the id", r.ID), err)
}

// Entry begins the entry of a request.
func (r Request) Entry(kind Kind, c Currency) (Entry, error) {
	zero := c.Zero()
	return Entry{Kind: kind, ID: r.ID, Till: r.canonical().Till, Currency: c, Who: r.Who, Lines: []Line{}, Payments: []Paid{}, Total: zero, Rounding: zero, Change: zero},
		cmp.Or(r.Check(), c.Check())
}

// Number is what paper calls an entry: "KDRTV-12" for a sale, "KDRTV-R3" for a return. Each kind counts from 1.
type Number struct {
	Series string
	Kind   Kind
	N      int64
}

// SeriesLetters are those of a series. They spell no word, and stand on the same keys in the common keyboard layouts,
// through which a scanner types.
const SeriesLetters = "BCDFGHJKLNPRSTVX"

// SeriesLength is how many letters a series has.
const SeriesLength = 5

func (n Number) String() string {
	if n.N == 0 {
		return ""
	}
	return n.Series + "-" + n.Kind.letter() + strconv.FormatInt(n.N, 10)
}

// Barcode is the number without its hyphen, which keyboard layouts disagree about.
func (n Number) Barcode() string { return strings.Replace(n.String(), "-", "", 1) }

// MarshalText is String.
func (n Number) MarshalText() ([]byte, error) { return []byte(n.String()), nil }

// UnmarshalText leaves the zero value for a text that is no number.
func (n *Number) UnmarshalText(text []byte) error {
	*n, _ = ParseNumber(string(text))
	return nil
}

var numberForm = regexp.MustCompile(`^([` + SeriesLetters + `]{5})[^A-Z0-9]?([A-Z]?)([0-9]{1,15})$`)

// ParseNumber reads a number as it is printed, scanned or typed.
func ParseNumber(text string) (Number, bool) {
	parts := numberForm.FindStringSubmatch(strings.ToUpper(strings.TrimSpace(text)))
	for _, k := range Kinds() {
		if parts != nil && parts[2] == k.letter() {
			n, _ := strconv.ParseInt(parts[3], 10, 64) // its digits were counted
			return Number{parts[1], k, n}, n > 0
		}
	}
	return Number{}, false
}

// OrderPrefix stands before a sale's number in the id of its order.
const OrderPrefix = "sale-"

// OrderID is the id of the order of the sale with this number.
func (n Number) OrderID() string { return OrderPrefix + n.String() }

// NumberOf is the reverse of OrderID. It tells by the form alone; only the file knows whether the series is the shop's.
func NumberOf(orderID string) (Number, bool) {
	text, has := strings.CutPrefix(orderID, OrderPrefix)
	if !has {
		return Number{}, false
	}
	n, ok := ParseNumber(text)
	return n, ok && n.Kind == Sale && n.OrderID() == orderID
}

// WalkIn is the customer of the order of a sale that names none.
const WalkIn = "(walk-in)"

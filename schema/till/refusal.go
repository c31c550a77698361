package till

import (
	"fmt"
	"strings"
)

// Refusal says why an act is not done. Nothing was booked.
type Refusal struct {
	Code   Code   `json:"code"`
	Line   int    `json:"line,omitempty"`   // the line of the request that it is about, from 1
	Name   string `json:"name,omitempty"`   // the article, customer or text that it is about
	Amount string `json:"amount,omitempty"` // the amount or quantity that the sentence names
	Why    string `json:"-"`                // one English sentence

	// A refusal for lack of a right has these. Its Name is the cashier, and its Amount her largest discount.
	Lacks  Right  `json:"lacks,omitempty"`
	Digest string `json:"digest,omitempty"` // of the request, which an approval must name
}

func (r *Refusal) Error() string { return r.Why }

// Code is the kind of a refusal, for programs and translations.
type Code string

// The codes of requests that are wrong whatever the shop's state. Name has the text at fault.
const (
	BadID       Code = "bad_id"
	BadText     Code = "bad_text" // a name or a note
	BadName     Code = "bad_name" // of a new customer
	BadAmount   Code = "bad_amount"
	BadQuantity Code = "bad_quantity"
	BadDiscount Code = "bad_discount"
	BadTax      Code = "bad_tax"
	BadPercent  Code = "bad_percent" // Amount is the most
	BadStays    Code = "bad_stays"   // more than was counted, which is Amount
	BadWay      Code = "bad_way"
	BadCurrency Code = "bad_currency"
	BadLines    Code = "bad_lines" // none, or too many; Amount is the most
	BadRequest  Code = "bad_request"
	BadPIN      Code = "bad_pin" // Name is empty
	Scanned     Code = "scanned" // a barcode stands in place of an amount or a quantity
	NoReason    Code = "no_reason"
)

// The codes of requests that the shop's state does not allow.
const (
	IDReused       Code = "id_reused"       // Name is the number of the entry that has the id
	NoArticle      Code = "no_article"      // Name is the code
	NoPrice        Code = "no_price"        // the article Name has none
	WholePieces    Code = "whole_pieces"    // the article Name is sold by the piece
	TwoCurrencies  Code = "two_currencies"  // the article Name has another than the cart
	TotalChanged   Code = "total_changed"   // Amount is the total now
	Short          Code = "short"           // Amount is still due
	Overpaid       Code = "overpaid"        // only cash gives change; Amount is the total
	NoCustomer     Code = "no_customer"     // none is called Name
	WhichCustomer  Code = "which_customer"  // several are called Name
	NameTaken      Code = "name_taken"      // a customer is called Name already
	NoLimit        Code = "no_limit"        // the customer Name has no credit limit
	OverLimit      Code = "over_limit"      // the customer Name has only Amount of credit left
	NoCredit       Code = "no_credit"       // the credit source outside has refused the customer Name
	NotOwed        Code = "not_owed"        // the customer Name owes only Amount
	NoSale         Code = "no_sale"         // none has the number or the order id Name
	NotInSale      Code = "not_in_sale"     // the sale has no line Name
	TooMany        Code = "too_many"        // only Amount of the article Name can still come back
	TooMuch        Code = "too_much"        // only Amount of the order's money can still go back
	NothingLeft    Code = "nothing_left"    // all of the sale has come back
	NoRestocking   Code = "no_restocking"   // the real warehouse has no address for putting stock back
	NotAtTill      Code = "not_at_till"     // the book of a web order has a matter that only the owner can judge
	NotOpen        Code = "not_open"        // the till Name has no open drawer
	CartSold       Code = "cart_sold"       // the cart of a void was sold as Name
	NoEntry        Code = "no_entry"        // no entry or charge has the number Name
	NotCorrectable Code = "not_correctable" // the entry or charge Name has no typed amount
	NotInHistory   Code = "not_in_history"  // the article Name has no such cost or movement to correct
	FigureChanged  Code = "figure_changed"  // the figure is Amount now
	SameFigure     Code = "same_figure"     // the figure is Amount already
	CodeTaken      Code = "code_taken"      // the barcode or code Amount is that of the article Name
	CountedSince   Code = "counted_since"   // the article Name was counted again after this count began
	HasWarehouse   Code = "has_a_warehouse" // a real warehouse keeps the stock
	NoStockKept    Code = "no_stock_kept"   // the article Name is untracked
	ZeroPrice      Code = "zero_price"      // the article Name would get the price 0
	HugePrice      Code = "huge_price"      // the article Name would get a price above Amount
	PriceChanged   Code = "price_changed"   // the article Name has another price than the person saw
)

// The codes of acts beyond a cashier's rights, and of the PIN of the user Name.
const (
	NeedsApproval   Code = "needs_approval"
	ApprovalDiffers Code = "approval_differs" // the one with this id was for other content, or for another cashier
	ApprovalExpired Code = "approval_expired"
	NoPIN           Code = "no_pin"    // the user has none, or is no owner and so can't approve
	WrongPIN        Code = "wrong_pin" // Amount tries are left
	PINLocked       Code = "pin_locked"
)

// Invalid reports whether a request with this fault is wrong whatever the shop's state.
func (c Code) Invalid() bool {
	return c == Scanned || c == NoReason || strings.HasPrefix(string(c), "bad_")
}

// Refuse makes a refusal. A name that was typed is cut to a length that fits a sentence.
func Refuse(code Code, name, amount, why string, args ...any) *Refusal {
	return &Refusal{Code: code, Name: fmt.Sprintf("%.120s", name), Amount: amount, Why: fmt.Sprintf(why, args...)}
}

// inLine has a refusal name the line that it is about.
func inLine(i int, err error) error {
	if r, is := err.(*Refusal); is {
		r.Line = i + 1
	}
	return err
}

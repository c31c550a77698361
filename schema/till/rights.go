package till

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"comanda/schema/money"
)

// Right is something that the owner may forbid a cashier. Several are combined with |. Its JSON is a list of their names.
type Right uint

// The rights.
const (
	RightDiscount Right = 1 << iota // a reduction beyond Rights.MaxDiscount; it is never granted as such
	RightPrice                      // another price than the article's
	RightFreeLine
	RightReturn
	RightCashOut
	RightReceive    // a delivery
	RightOpenDrawer // without a sale
)

// rightNames are in the order of the constants. They are stored, so none is ever changed.
var rightNames = []string{"discount", "price", "free_line", "return", "cash_out", "receive", "open_drawer"}

// Grantable are the rights that a cashier has or lacks as a whole.
const Grantable = RightPrice | RightFreeLine | RightReturn | RightCashOut | RightReceive | RightOpenDrawer

// Names lists the rights in r.
func (r Right) Names() []string {
	names := []string{}
	for i, name := range rightNames {
		if r&(1<<i) != 0 {
			names = append(names, name)
		}
	}
	return names
}

func parseRights(names []string) (Right, error) {
	var all Right
	for _, name := range names {
		i := slices.Index(rightNames, name)
		if i < 0 {
			return 0, fmt.Errorf("%.40q is no right", name)
		}
		all |= 1 << i
	}
	return all, nil
}

// MarshalJSON writes Names.
func (r Right) MarshalJSON() ([]byte, error) { return json.Marshal(r.Names()) }

// UnmarshalJSON reads a list of names.
func (r *Right) UnmarshalJSON(text []byte) (err error) {
	var names []string
	if err := json.Unmarshal(text, &names); err != nil {
		return err
	}
	*r, err = parseRights(names)
	return err
}

// Rights are what a cashier may do without an approval. The zero value allows only sales at the shop's prices, and acts that
// need no right.
type Rights struct {
	MaxDiscount money.Amount `json:"max_discount"` // per cent of a line at the article's price
	Granted     Right        `json:"granted"`
}

// DefaultRights are those of a cashier whom the owner has not limited.
func DefaultRights() Rights {
	return Rights{MaxDiscount: hundred, Granted: RightPrice | RightFreeLine | RightReturn | RightCashOut}
}

// OwnerRights allow everything.
func OwnerRights() Rights { return Rights{MaxDiscount: hundred, Granted: Grantable} }

// ReadRights reads what the owner has typed and chosen, or returns a *Refusal.
func ReadRights(maxDiscount Typed, granted []string) (Rights, error) {
	perCent, isNumber := Typed(strings.TrimSuffix(string(maxDiscount), "%")).number()
	if !isNumber || perCent.Places() > 2 || perCent.Above(hundred) {
		return Rights{}, Refuse(BadPercent, string(maxDiscount), hundred.String(), "%.40q is no largest discount: write a percentage from 0 to 100", maxDiscount)
	}
	notGrantable := Refuse(BadRequest, "", "", "the rights that can be granted are %s", strings.Join(Grantable.Names(), ", "))
	set, err := parseRights(granted)
	if err != nil {
		return Rights{}, notGrantable
	}
	if set&^Grantable != 0 {
		return Rights{}, notGrantable
	}
	return Rights{MaxDiscount: perCent, Granted: set}, nil
}

// Cashier is a user or a token whose acts are held against its rights. The zero value is held against none.
type Cashier struct {
	Name    string
	IsToken bool
}

// rightOfKind has the kinds of entries that need a right whatever they hold.
var rightOfKind = map[Kind]Right{Return: RightReturn, CashOut: RightCashOut, Delivery: RightReceive, DrawerOpened: RightOpenDrawer}

// Lacking returns the rights that an entry needs beyond r. cart has the lines from which a sale was priced.
func (r Rights) Lacking(e Entry, cart []CartLine) Right {
	if e.ToCount { // everybody has to count
		return 0
	}
	needed := rightOfKind[e.Kind]
	if e.Kind != Sale {
		return needed &^ r.Granted
	}
	for i, l := range e.Lines {
		if l.SKU == "" {
			needed |= RightFreeLine
		}
		if !l.Listed.IsZero() {
			needed |= RightPrice
		}
		if r.isTooCheap(l, cart[i].Amount != "", e.Currency) {
			needed |= RightDiscount
		}
	}
	return needed &^ r.Granted
}

// isTooCheap reports whether a line's total is below the one that it would have at the article's price with the largest
// discount. So a lower price and a discount count together, and the rounding is that of a discount. A free line and an
// article without a price have only the typed price to compare with.
func (r Rights) isTooCheap(l Line, byAmount bool, in Currency) bool {
	if l.Listed.IsZero() && l.Discount.IsZero() {
		return false
	}
	listPrice := l.Listed
	if listPrice.IsZero() {
		listPrice = l.Price
	}
	worth := listPrice.Of(l.Quantity, one, exactPlaces)
	if byAmount { // its weight is rounded to a gram, and its amount is exact
		worth = l.Total.Add(l.Discount).Of(listPrice, l.Price, exactPlaces)
	}
	least := worth.Of(hundred.Sub(r.MaxDiscount), hundred, in.places())
	return least.Above(l.Total)
}

package sales

import (
	"cmp"
	"maps"
	"slices"

	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/outbox"
	"comanda/store/stock"
)

// StockValue is what the present stock in one currency is worth.
type StockValue struct {
	Currency string `json:"currency"`
	Held
	Departments []HeldInDepartment `json:"departments"` // the most valuable first
}

// Held is the value of some articles' stock. An article that is below zero or archived is only counted as such.
type Held struct {
	Articles int           `json:"articles"`           // with a stock above 0
	AtCost   *money.Amount `json:"at_cost,omitempty"`  // without tax; nil if none has a cost
	AtPrice  *money.Amount `json:"at_price,omitempty"` // with tax; nil if none has a price

	WithoutCost  int `json:"without_cost"`  // so many of Articles are not in AtCost
	WithoutPrice int `json:"without_price"` // and so many not in AtPrice
	BelowZero    int `json:"below_zero"`
	Archived     int `json:"archived"`
}

// HeldInDepartment is a department's stock. That with the name "" has the articles without one.
type HeldInDepartment struct {
	Name string `json:"department"`
	Held
}

// StockReport is the stock's value in each currency that has any stock.
type StockReport struct {
	Values []StockValue `json:"values"`

	// The codes of up to mostNamed articles each, for a person to put right.
	WithoutCost []string `json:"-"`
	BelowZero   []string `json:"-"`
}

const mostNamed = 20

// holdings are the sums of a StockReport while it is read.
type holdings struct {
	StockReport
	zeros
	byCurrency map[till.Currency]map[string]*Held
}

// ReadStock passes over the articles once, and keeps only sums.
func ReadStock(tx *outbox.Tx) (StockReport, error) {
	h := holdings{zeros: zeros{}, byCurrency: map[till.Currency]map[string]*Held{}}
	if err := stock.In(tx).EachHolding(h.add); err != nil {
		return StockReport{}, err
	}
	h.Values = []StockValue{}
	for _, currency := range slices.Sorted(maps.Keys(h.byCurrency)) {
		value := StockValue{Currency: string(currency)}
		for name, held := range h.byCurrency[currency] {
			value.add(*held)
			value.Departments = append(value.Departments, HeldInDepartment{name, *held})
		}
		slices.SortFunc(value.Departments, func(a, b HeldInDepartment) int {
			return cmp.Or(orZero(b.AtCost).Cmp(orZero(a.AtCost)), cmp.Compare(a.Name, b.Name))
		})
		h.Values = append(h.Values, value)
	}
	return h.StockReport, nil
}

func (h *holdings) add(a stock.Holding) {
	var own Held
	switch {
	case a.Archived:
		own.Archived = 1
	case a.Level.Sign() < 0:
		own.BelowZero = 1
		h.BelowZero = withCode(h.BelowZero, a.SKU)
	default:
		zero := h.zeros.of(a.Currency)
		own = Held{Articles: 1, AtCost: worth(a.Cost, a.Level, zero), AtPrice: worth(a.Price, a.Level, zero)}
		if own.AtCost == nil {
			own.WithoutCost = 1
			h.WithoutCost = withCode(h.WithoutCost, a.SKU)
		}
		if own.AtPrice == nil {
			own.WithoutPrice = 1
		}
	}
	if h.byCurrency[a.Currency] == nil {
		h.byCurrency[a.Currency] = map[string]*Held{}
	}
	departments := h.byCurrency[a.Currency]
	if departments[a.Department] == nil {
		departments[a.Department] = new(Held)
	}
	departments[a.Department].add(own)
}

func withCode(codes []string, sku string) []string {
	if len(codes) == mostNamed {
		return codes
	}
	return append(codes, sku)
}

func (h *Held) add(more Held) {
	h.Articles += more.Articles
	h.AtCost = plus(h.AtCost, more.AtCost)
	h.AtPrice = plus(h.AtPrice, more.AtPrice)
	h.WithoutCost += more.WithoutCost
	h.WithoutPrice += more.WithoutPrice
	h.BelowZero += more.BelowZero
	h.Archived += more.Archived
}

// plus is nil if both are.
func plus(a, b *money.Amount) *money.Amount {
	if a == nil || b == nil {
		return cmp.Or(a, b)
	}
	return new(a.Add(*b))
}

func orZero(a *money.Amount) money.Amount {
	if a == nil {
		return money.Amount{}
	}
	return *a
}

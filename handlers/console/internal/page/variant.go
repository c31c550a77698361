package page

import (
	"sync"
	"unicode/utf8"

	"github.com/bojanz/currency"

	"comanda/handlers/shop/uses"
	"comanda/schema/translate"
)

// variant is the part of a language that depends on what the box is used for.
type variant struct {
	NoShop       bool   // it is spoken by an outbox without a shop
	ShopCurrency string // the shop's only currency, which is written as its local symbol; "" if it has none or several
}

// variants caches a region's variants, since each has its own parsed templates.
type variants struct {
	library *Library

	mu    sync.Mutex
	known map[variant]*Language
}

// ForUses returns the language as a box with these uses speaks it.
func (l *Language) ForUses(u uses.Set) *Language {
	wanted := variant{NoShop: u.NoShop(), ShopCurrency: u.Currency}
	if l.variant == wanted {
		return l
	}
	all := l.variants
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.known[wanted] == nil {
		other := new(*l)
		other.variant = wanted
		other.localMoney = currency.NewFormatter(currency.NewLocale(l.Region.Tag))
		other.localMoney.SymbolMap[wanted.ShopCurrency] = localSymbol(wanted.ShopCurrency)
		other.Pages = all.library.pagesIn(other)
		all.known[wanted] = other
	}
	return all.known[wanted]
}

// localSymbol is how a currency is written in its own country, such as "$" for MXN. Without a symbol it is the code.
func localSymbol(code string) string {
	if len(code) != 3 {
		return code
	}
	country := code[:2] // by ISO 4217
	shortest := code
	for _, language := range translate.Languages {
		symbol, _ := currency.GetSymbol(code, currency.NewLocale(language+"-"+country))
		if utf8.RuneCountInString(symbol) < utf8.RuneCountInString(shortest) {
			shortest = symbol
		}
	}
	return shortest
}

// CurrencySign is what Amount writes for a currency.
func (l *Language) CurrencySign(code string) string {
	if code == l.ShopCurrency {
		return localSymbol(code)
	}
	return code
}

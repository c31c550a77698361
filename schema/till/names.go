package till

import (
	"crypto/sha256"
	"encoding/base32"
	"slices"
	"strings"
	"unicode"

	"comanda/schema/fold"
)

// VendorID is the id under which a vendor knows an article.
type VendorID struct {
	Vendor string `json:"vendor"` // the name of its preset, or ShopifyHandle or LoyverseHandle
	ID     string `json:"id"`
}

// The vendors whose exports have ids. Those of Shopify and Loyverse have only a variant's options and its product's handle,
// as "Red/M/tee", and no order names these.
const (
	WooCommerce    = "woocommerce"
	Square         = "square"
	ShopifyHandle  = "shopify handle"
	LoyverseHandle = "loyverse handle"
)

// IsHandle reports whether the id is one that no order names.
func (v VendorID) IsHandle() bool { return v.Vendor == ShopifyHandle || v.Vendor == LoyverseHandle }

// Recurs reports whether another shop may have this id for another article. Every WooCommerce counts from 1.
func (v VendorID) Recurs() bool { return v.Vendor == WooCommerce }

// MadeCode is the code that an import gives an article without one, from its vendor's id or else its name.
func MadeCode(identity string) string {
	sum := sha256.Sum256([]byte(identity))
	return "A-" + base32.StdEncoding.EncodeToString(sum[:])[:10]
}

// NameWords are the different words of an article's name, in the form in which they are compared.
func NameWords(name string) []string {
	words := strings.FieldsFunc(fold.Name(name), func(r rune) bool { return !unicode.In(r, unicode.Letter, unicode.Digit, unicode.Mark) })
	slices.Sort(words)
	return slices.Compact(words)
}

// NamesAlike reports whether two names may be one article's: the longer has most words of the shorter.
// "Tea" is like "Green tea", and "Blue mug" is not like "Blue cap".
func NamesAlike(a, b string) bool {
	first, second := NameWords(a), NameWords(b)
	shared := 0
	for _, word := range first {
		if slices.Contains(second, word) {
			shared++
		}
	}
	return a == b || 2*shared > min(len(first), len(second))
}

// mostFormerCodes is how many codes an article remembers.
const mostFormerCodes = 20

// Codes are all that a scan finds the article by.
func (a Article) Codes() []string { return slices.Concat([]string{a.SKU}, a.Barcodes, a.FormerCodes) }

// KeepCodes makes the codes that the article had its former ones, but for its present code and those that it gives up.
func (a *Article) KeepCodes(was Article, givesUp func(code string) bool) {
	a.FormerCodes = nil
	for _, code := range slices.Concat(was.FormerCodes, []string{was.SKU}) {
		if CodeKey(code) != CodeKey(a.SKU) && !givesUp(code) {
			a.FormerCodes = append(a.FormerCodes, code)
		}
	}
	a.FormerCodes = a.FormerCodes[max(0, len(a.FormerCodes)-mostFormerCodes):]
}

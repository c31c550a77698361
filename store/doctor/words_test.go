package doctor

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// filesOfAShop have the checks that find something only where there are orders, sources or a till.
var filesOfAShop = []string{"book.go", "cashiers.go", "centre.go", "credit.go", "dropped_refunds.go", "exposure.go", "reads.go", "sources.go", "till.go"}

// textsOfAShop are parts of the other texts that may name a shop's things.
var textsOfAShop = []string{
	// These checks need an order.
	"an order is refunded or delivered", "these orders were", "the sum of its orders", "their orders may be missing", "their order's decision",
	"ticket %d of the order", "refunds of the gap", "its orders are refunded", ", with %d acknowledged orders",
	// These are released names of checks, for which the console has its own.
	`"shop"`, "transactions that hold up orders",
	// These mean something else.
	"--shop", "the order of things", "refund.order_id",
}

// An application's outbox has no shop, and reads the same answers and advice.
func TestAdviceSuitsEveryUse(t *testing.T) {
	wordOfAShop := regexp.MustCompile(`(?i)\b(shops?|orders?|refund(s|ed)?|gateways?|warehouses?|customers?|tills?|sales?)\b`)
	paths, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") || slices.Contains(filesOfAShop, path) {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for n := range ast.Preorder(file) {
			literal, is := n.(*ast.BasicLit)
			if !is {
				continue
			}
			text := literal.Value
			isSQLOrImport := strings.HasPrefix(text, "`") || strings.HasPrefix(text, `"comanda/`)
			isOfAShop := slices.ContainsFunc(textsOfAShop, func(part string) bool { return strings.Contains(text, part) })
			if !isSQLOrImport && !isOfAShop && wordOfAShop.MatchString(text) {
				t.Errorf("%s says %s", path, text)
			}
		}
	}
}

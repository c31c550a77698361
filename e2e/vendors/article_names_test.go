package vendors

import (
	"fmt"
	"strings"
	"testing"

	"comanda/store/lab/testrun"
)

// A movement finds its article by the ticket's SKU, and else by the article's other names.
func TestArticleIsFoundByItsOtherNames(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	const (
		made     = "A-ABCDEFGHIJ"
		variant  = `{"id":"gid://shopify/ProductVariant/%d","sku":%q,"selectedOptions":[{"value":%q}],"inventoryItem":{"id":"gid://shopify/InventoryItem/1%[1]d","tracked":true}}`
		atOthers = `{"data":{"productVariants":{"nodes":[]},"other":{"nodes":[%s]}}}`
	)
	sizes := `{"handle":"tee","variants":{"nodes":[` + fmt.Sprintf(variant, 1, "", "S") + `,` + fmt.Sprintf(variant, 2, "", "M") + `]}}`
	for _, c := range []struct{ vendor, sku, article, asked, want string }{
		{"square", made, `"id":"T9"`, `{}`, `"catalog_object_id":"T9"`},
		{"square", "TEA", `"id":"T9"`, squareArticle, `"catalog_object_id":"V1"`},
		{"square", "product-5", `"sku":"TEA"`, squareArticle, `"catalog_object_id":"V1"`},
		{"square", made, `"sure":false`, `{}`, "0 articles"},
		{"shopify", made, `"id":"7"`, fmt.Sprintf(atOthers, fmt.Sprintf(variant, 7, "", "S")), "InventoryItem/17"},
		{"shopify", made, `"id":"7"`, fmt.Sprintf(atOthers, fmt.Sprintf(variant, 8, "", "S")), "0 articles"},
		{"shopify", made, `"handle":"M/tee"`, fmt.Sprintf(atOthers, sizes), "InventoryItem/12"},
		{"shopify", made, `"handle":"M/tee"`, fmt.Sprintf(atOthers, sizes), `"other":"handle:\"tee\""`},
		{"shopify", made, `"handle":"M/top"`, fmt.Sprintf(atOthers, sizes), "0 articles"},
		{"shopify", "product-5", `"sku":"TEA"`, fmt.Sprintf(atOthers, fmt.Sprintf(variant, 3, "TEA", "S")), "InventoryItem/13"},
	} {
		for _, kind := range []string{"inventory/", "release/"} {
			r := newRig(t, kind+c.vendor)
			r.ticket.Payload, r.asked = fmt.Sprintf(`{"sku":%q,"quantity":1}`, c.sku), c.asked
			r.ticket.Article = fmt.Sprintf(`{"name":"Tea",%s}`, c.article)
			if !strings.Contains(c.article, `"sku"`) {
				r.ticket.Article = fmt.Sprintf(`{"name":"Tea","sku":%q,%s}`, c.sku, c.article)
			}
			_, err := r.letter(t)
			got := fmt.Sprint(err)
			if err == nil {
				got = fmt.Sprint(r.requests(t))
			}
			if !strings.Contains(got, c.want) {
				t.Errorf("%s%+v\ngot %s", kind, c, got)
			}
		}
	}
}

//go:build integration

package browser

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/chromedp/chromedp/kb"

	"comanda/store/lab/testrun"
)

// After a sale, the milk is archived, the bread's code passes to a cake, and the customer gets another name.
func TestReturnAfterTheListsHaveChanged(t *testing.T) {
	t.Parallel()
	const cakeCode = "7501000111213"
	d := openTillDay(t)
	d.api(http.MethodPost, "/api/till/customers", `{"name":"Chayo","limit":"500"}`)
	d.api(http.MethodPost, "/api/till/sales", `{"id":"s","till":"caja 2","customer_id":"Chayo",
		"line_items":[{"sku":"LECHE"},{"sku":"PAN","quantity":"2"}],"payments":[{"way":"account"}]}`)
	d.api(http.MethodPost, "/api/till/payments", `{"id":"p","till":"caja 2","customer_id":"Chayo","amount":"10"}`)
	testrun.Wait{}.Await(t, "the sale's movements", func() bool {
		return must(d.shop.Query(t.Context(), `SELECT count(*) FROM stock_moves WHERE kind = 'sold'`))(t) == "2"
	})
	d.api(http.MethodPut, "/api/articles/LECHE", `{"name":"Leche entera 1 L","price":"28.50","barcodes":["`+milkCode+`"],"archived":true}`)
	bread := `"name":"Pan de caja","price":"45.50","barcodes":["` + breadCode + `"]`
	d.api(http.MethodPut, "/api/articles/PAN", `{"new_sku":"CAJA",`+bread+`}`)
	d.api(http.MethodPut, "/api/articles/CAJA", `{"forget_codes":["PAN"],`+bread+`}`)
	d.api(http.MethodPut, "/api/articles/PAN", `{"name":"Panqué","price":"30","barcodes":["`+cakeCode+`"]}`)
	d.api(http.MethodPut, "/api/customers/Chayo/account", `{"name":"Rosario Vega"}`)
	comesBack := func(quantities string) {
		t.Helper()
		d.until(t, "the quantities "+quantities, fmt.Sprintf(`[...document.querySelectorAll("#back-lines input")].map(f => f.value).join() === %q`, quantities))
	}

	d.goTo("/till/return")
	d.scan(cakeCode)
	d.sees("#found h2", cakeCode)
	d.until(t, "no sale of the cake", `!document.querySelector("#found button")`)
	for _, code := range []string{milkCode, breadCode} {
		d.goTo("/till/return")
		d.scan(code)
		d.sees("#sale", "119.50", "Rosario Vega")
	}
	d.scan(cakeCode)
	d.sees("#fault", "«Panqué» no está en esta venta")
	comesBack(",")
	d.scan(milkCode)
	comesBack("1,")
	d.scan(breadCode, "PAN")
	comesBack("1,2")
	d.sees("#outcome", "109.50")
	d.press(kb.F2)
	d.sees("#last", "Devolución")

	d.goTo("/till/drawer")
	d.sees("#acts", "Rosario Vega")
	d.until(t, "no former name", `!document.body.innerText.includes("Chayo")`)
}

//go:build integration

package browser

import (
	"net/http"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// A cashier in Chile types a banknote as its button shows it.
func TestThousandsAtTheTill(t *testing.T) {
	t.Parallel()
	d := openTillDay(t)
	d.api(http.MethodPut, "/api/articles/VINO", `{"name":"Vino","price":"12500","currency":"CLP"}`)
	d.api(http.MethodPost, "/api/till/drawer", `{"id":"f","till":"caja 2","kind":"float","amount":"100","currency":"CLP"}`)
	d.lookLike(t, screen{"counter", 1280, 800, "light", "es-CL"})
	d.goTo("/till?lang=es-CL")
	d.scan("VINO")
	d.hasTotal("12.500", 1)
	d.press(kb.F2)
	d.sees("#payment .notes", "20.000")
	d.press("20.000")
	d.sees("#outcome", "Cambio 7.500")
	d.press(kb.F2)
	d.sees("#last", "Cambio 7.500")
}

// In Chile 1.000 are a thousand pieces and 1,250 a kilo and a quarter, also where a field is filled in already.
func TestQuantitiesAtTheTillAreReadAsTheyAreWritten(t *testing.T) {
	t.Parallel()
	d := openTillDay(t)
	d.api(http.MethodPut, "/api/articles/CLAVO", `{"name":"Clavo","price":"10","currency":"CLP"}`)
	d.api(http.MethodPut, "/api/articles/POROTO", `{"name":"Poroto","price":"8000","currency":"CLP","unit":"kilo"}`)
	d.api(http.MethodPost, "/api/till/drawer", `{"id":"f","till":"caja 2","kind":"float","amount":"100","currency":"CLP"}`)
	d.lookLike(t, screen{"counter", 1280, 800, "light", "es-CL"})
	d.goTo("/till?lang=es-CL")
	d.scan("1.000*CLAVO")
	d.sees("#unusual", "1.000")
	d.press(kb.F2)
	d.hasTotal("10.000", 1)
	d.scan("1.125*POROTO")
	d.sees("#warnings", "¿«1.125» es 1125 o 1,125?")
	d.scan("1,125*POROTO")
	d.hasTotal("19.000", 2)

	d.click(t, "#change-line")
	d.await("the weight in its field", `document.querySelector("#line [name=quantity]")?.value === "1,125"`)
	d.click(t, "#line .primary")
	d.await("the form's end", `!document.querySelector("#line")`)
	d.hasTotal("19.000", 2)

	d.press(kb.F2)
	d.sees("#payment")
	d.press("20,000")
	d.sees("#outcome", "es 20000 o 20?")
	d.press(kb.F2)
	d.sees("#payment .wrong", "es 20000 o 20?")
	d.press("20.000")
	d.sees("#outcome", "Cambio 1.000")
	d.press(kb.F2)
	d.sees("#last", "Cambio 1.000")

	d.goTo("/till/return")
	d.scan("POROTO")
	d.sees("#sale", "19.000")
	d.click(t, "#all")
	d.sees("#outcome", "19.000")
	d.click(t, "#back-lines li:last-child input")
	d.must(t, chromedp.Evaluate(`document.activeElement.select()`, nil))
	d.press("1.125")
	d.sees("#outcome", "es 1125 o 1,125?")

	d.goTo("/till/receive")
	d.scan("POROTO")
	d.sees("#how-many")
	d.press("1.000" + kb.Enter)
	d.sees("#how-many .wrong", "es 1000 o 1?")
	d.press("1000" + kb.Enter)
	d.sees("#delivery", "1000")
}

func TestSecondArticleOfANameAtTheTill(t *testing.T) {
	t.Parallel()
	d := openTillDay(t)
	d.api(http.MethodPost, "/api/till/drawer", `{"id":"f","till":"caja 2","kind":"float","amount":"100"}`)
	d.goTo("/till")
	d.scan(unknownCode)
	d.sees("#warnings", "Agregar el artículo")
	d.click(t, "#warnings button")
	d.sees("#article")
	d.press("bolillo" + kb.Enter + "5" + kb.Enter)
	d.sees("#article .wrong", "El artículo 200 ya se llama «Bolillo»")
	d.click(t, "#article .primary")
	d.hasTotal("5.00", 1)
}

// The debt of a sale is paid by card, and its article gets another code. Return takes the scan, and names the card.
func TestReturnAfterANewCodeAndAPaymentByCard(t *testing.T) {
	t.Parallel()
	d := openTillDay(t)
	d.api(http.MethodPost, "/api/till/sales", `{"id":"s","customer_id":"CUS-7","line_items":[{"sku":"LECHE"}],"payments":[{"way":"account"}]}`)
	d.api(http.MethodPost, "/api/till/payments", `{"id":"p","customer_id":"CUS-7","way":"card","amount":"28.50"}`)
	d.open(t, d.base+"/article?sku=LECHE")
	d.click(t, "#edit summary")
	d.must(t, chromedp.SetValue("[name=new-sku]", "L-1"))
	d.click(t, "#edit .primary")
	d.await("the new code", `location.search === "?sku=L-1"`)

	d.goTo("/till/return")
	d.scan(milkCode)
	d.sees("#sale", "28.50")
	d.scan(milkCode)
	d.sees("#outcome", "tarjeta 28.50")
}

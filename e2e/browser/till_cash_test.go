//go:build integration

package browser

import (
	"net/http"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

// The owner leaves 862.50. The cashier types a float of 700, empties a cart after its total, parks another, and forgets the
// decimal mark at her closing. The owner finds and corrects it.
func TestCashFromShiftToShift(t *testing.T) {
	t.Parallel()
	d := openTillDay(t)
	d.api(http.MethodPost, "/api/till/drawer", `{"id":"f","till":"caja 2","kind":"float","amount":"1000"}`)
	d.api(http.MethodPost, "/api/till/drawer", `{"id":"z","till":"caja 2","kind":"closing","amount":"1000","stays":"862.50"}`)

	d.logIn(clerk)
	d.scan(milkCode)
	d.sees("#offer-float")
	d.press("700" + kb.F2)
	d.sees("#float-differs", "862.50", "Faltante en el fondo 162.50")
	d.click(t, "#float-differs .primary")
	d.hasTotal("28.50", 1)
	d.press(kb.F2)
	d.sees("#payment", "Cambio")
	d.press(kb.Escape)
	d.emptyCart()
	d.scan(breadCode)
	d.hasTotal("45.50", 1)
	d.press(kb.F9)
	d.sees("#parked", "Pan de caja")

	d.goTo("/till/drawer")
	d.click(t, "#close button")
	d.sees("#act", "Carritos en espera")
	d.press("77950" + kb.Enter + "500" + kb.F2)
	d.sees("#unusual", "¿Contó 77,950.00?", "mucho más")
	d.press(kb.F2)
	d.sees("#last", "Se queda en el cajón 500.00", "Retiro en el corte 77,450.00")
	d.until(t, "an empty queue of voids", `localStorage.getItem("comanda.till.voids") === "[]"`)
	d.booked("void", 2)

	d.logIn(owner)
	d.goTo("/till/drawer")
	d.sees("#closings", "-Z2")
	d.sees("#closings .lines", "Faltante en el fondo 162.50")
	d.click(t, "#closings p .correct")
	d.sees("#correct")
	d.press("779.50" + kb.Enter + "Sin punto" + kb.F2)
	d.sees("#closings", "Sobrante de 79.50", "antes 77,950.00")
	d.sees("#closings .lines", "700.00")
	d.click(t, "#closings .lines .correct")
	d.sees("#correct")
	d.press("862.50" + kb.Enter + "Mal escrito" + kb.F2)
	d.sees("#closings", "Faltante de 83.00")
	d.sitAt(onPhone)
	d.look(onPhone, "corrected")
	d.open(t, d.base+"/reports/cashiers")
	d.sees(".exceptions", "Faltante", "83.00", "Carrito vaciado", "Ya se había mostrado el total", "Carrito abandonado", "Mal escrito")
	d.look(onPhone, "exceptions")
}

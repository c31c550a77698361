//go:build integration

package browser

import (
	"testing"

	"github.com/chromedp/chromedp/kb"

	"comanda/e2e/internal/e2etest"
)

// The owner sets up a printer on its page. The till then prints there in place of the browser, opens the drawer, and tells
// the cashier when the paper is out.
func TestTillWithAPrinter(t *testing.T) {
	t.Parallel()
	d := openTillDay(t)
	printer := e2etest.NewPrinter(t)
	printed := func(kicks, receipts, copies int) {
		t.Helper()
		e2etest.Patiently(nil).Await(t, "the printer's jobs", func() bool {
			return printer.Kicks() == kicks && printer.Count("Recibo de venta") == receipts && printer.Count("Reimpresi") == copies
		})
	}
	d.open(t, d.base+"/settings/printers")
	d.eval(t, `{ const form = document.querySelector("form.setting");
		form.till.value = "Caja 2"; form.address.value = "`+printer.Address+`"; form.drawer_pin.value = "2" }; 0`, nil)
	d.tap("button", "Guardar la impresora")
	d.await("the saved printer", `document.body.innerText.includes("Se guardó la impresora")`)
	d.look(atCounter, "printers")

	d.goTo("/till/drawer")
	d.tap("#open-drawer", "Abrir el cajón")
	d.sees("dialog", "sin una venta")
	d.press(kb.F2)
	d.sees("#last", "Cajón abierto")
	printed(1, 0, 0)
	d.tap("#float", "")
	d.sees("dialog", "Abrir el cajón para contar")
	d.press("500" + kb.F2)
	d.sees("#last", "Fondo de caja")
	printed(2, 0, 0)

	d.goTo("/till")
	d.scan(milkCode)
	d.hasTotal("28.50", 1)
	d.payExactly()
	d.sees("#last", "Venta")
	printed(3, 0, 0)
	d.press(kb.F7)
	printed(3, 1, 0)

	printer.IsOutOfPaper.Store(true)
	d.click(t, "#print-always")
	d.scan(breadCode)
	d.hasTotal("45.50", 1)
	d.payExactly()
	d.sees("#printer-notice", "no tiene papel", "no se abrió")
	d.look(atCounter, "no-paper")
	d.booked("sale", 2)
	printer.IsOutOfPaper.Store(false)
	d.tap("#printer-notice button", "Imprimir una copia")
	printed(3, 2, 1)
	d.until(t, "no notice, and nothing for the browser", `!document.querySelector("#printer-notice, #printed")`)

	d.goTo("/till/drawer")
	d.tap("#close button", "")
	d.tap(".to-count", "Abrir el cajón para contar")
	printed(4, 2, 1)
	d.booked("no_sale", 2)
	d.look(atCounter, "to-count")
}

//go:build integration

package browser

import (
	"context"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"testing"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/shoptest"
)

// stockForPaper makes articles with long names and a customer, and sells. Its value is the sale's number.
const stockForPaper = `(async () => {
	window.api = async (method, path, body) => {
		const answer = await fetch(path, { method, headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) });
		if (!answer.ok) throw new Error(path + ": " + await answer.text());
		return answer.json();
	};
	await api("PUT", "/api/articles/Q", { name: "Queso Oaxaca artesanal de leche entera de vaca, a granel", unit: "kilo", price: "189.90", currency: "MXN" });
	await api("PUT", "/api/articles/J", { name: "DetergenteLíquidoConcentradoAromaLavanda 4.65 L", price: "1249.00", tax_rate: "16" });
	await api("PUT", "/api/till", { cash_step: "0.50" });
	const sale = await api("POST", "/api/till/sales", { id: "a", payments: [{ way: "card", amount: "10000" }, { way: "cash", amount: "4000" }],
		line_items: [{ sku: "Q", quantity: "0.375" }, { sku: "J", quantity: "12", discount: "10%" }, { name: "Bolsa", price: "2", tax_rate: "8" }] });
	return sale.number;
})()`

func (b *browser) setPaper(t *testing.T, paper string) {
	t.Helper()
	b.eval(t, fmt.Sprintf(`fetch("/settings/shop", { method: "POST", body: new URLSearchParams({ paper: %q, language: "es-MX", tax_id: "RFC XAXX010101000",
		name: "Abarrotes y Cremería La Esquina de Guadalupe", note: "Av. Insurgentes Sur 1234, Col. Del Valle, CDMX\nRégimen Simplificado de Confianza" }) }).then((r) => r.ok)`, paper), new(bool))
}

func (b *browser) pdf(t *testing.T) (pdf []byte) {
	t.Helper()
	b.must(t, chromedp.ActionFunc(func(ctx context.Context) (err error) {
		pdf, _, err = page.PrintToPDF().WithPreferCSSPageSize(true).Do(ctx)
		return err
	}))
	return pdf
}

// A page prints a receipt without leaving: the receipt alone, on one sheet as wide as the roll. A paper that can't be
// loaded prints nothing, and the page says so.
func TestTillPaperPrints(t *testing.T) {
	t.Parallel()
	b := newBrowser(t)
	base := must(shoptest.OnFile(t, e2etest.BuiltProgram(t)).Serve(""))(t).URL
	b.open(t, base+"/day")
	var number string
	b.eval(t, stockForPaper, &number)
	for _, millimetres := range []float64{58, 80} {
		b.setPaper(t, fmt.Sprint(millimetres))
		b.open(t, base+"/till/paper/"+number)
		b.until(t, "nothing reaches beyond the roll", `[...document.querySelectorAll(".slip, .slip *")].every((e) => e.scrollWidth <= e.clientWidth + 1 || !e.clientWidth)`)
		var prints int
		b.eval(t, `(async () => {
			let prints = 0;
			window.print = () => prints++;
			await comandaPrint("BBBBB-1");
			if (prints || !document.getElementById("unprinted").textContent) return -1;
			await comandaPrint("`+number+`");
			return prints;
		})()`, &prints)
		sheets := regexp.MustCompile(`/MediaBox \[0 0 ([\d.]+)`).FindAllSubmatch(b.pdf(t), -1)
		if prints != 1 || len(sheets) != 1 {
			t.Fatalf("%d prints, on %d sheets", prints, len(sheets))
		}
		if wide := must(strconv.ParseFloat(string(sheets[0][1]), 64))(t) / 72 * 25.4; math.Abs(wide-millimetres) > 1 {
			t.Errorf("it prints %.0f mm wide, want %.0f", wide, millimetres)
		}
	}
}

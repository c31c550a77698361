//go:build integration

package browser

import (
	"context"
	"fmt"
	"math"
	"os/exec"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
	"comanda/e2e/sample"
	"comanda/store"
	"comanda/store/centre"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/views"
)

// sampleShop serves the sample week in a zone where it is evening, so that its last hours are all of today.
func sampleShop(t *testing.T) (p *prove.Proof, base string) {
	p = shoptest.OnFile(t, e2etest.BuiltProgram(t))
	if err := sample.SampleWeek(t.Context(), p.File); err != nil {
		t.Fatal(err)
	}
	west := (time.Now().UTC().Hour()-20+36)%24 - 12
	return p, must(p.Serve("", "--zone", fmt.Sprintf("Etc/GMT%+d", west)))(t).URL
}

// shopPages are the pages of a shop's day. first selects the row that a phone must show without scrolling.
var shopPages = []struct{ name, path, first string }{
	{"counter", "/", "#headline"},
	{"orders", "/orders", ".list li"},
	{"search", "/search?q=pena", ".list li"},
	{"owed", "/orders/ORD-3035", ".primary"},
	{"twin", "/orders/ORD-3039", "#headline"},
	{"refund", "/refund?order=ORD-3033", "#amount"},
	{"confirm", "/rail/confirm?do=settle&id=66", "legend"},
	{"payment", "/credit/confirm?customer=CUS-13&kind=payment&id=p1&amount=1500&currency=MXN", ".primary"},
	{"slip", "/orders/ORD-3035/slip", "#print"},
	{"attention", "/attention", ".cause :is(h2, h3)"},
	{"differs", "/attention/confirm?kind=differ", "h1"},
	{"day", "/day", ".takings dl div"},
	{"month", "/day?span=month", ".takings dl div"},
	{"customers", "/customers", ".list li"},
	{"customer", "/customers/CUS-13", ".lead"},
	{"import", "/credit/import", "h1"},
	{"reconcile", "/reconcile", "input[type=file]"},
	{"paid", "/credit/slip?id=R-7", "#print"},
	{"centre", "/centre", "h1"},
	{"branches", "/centre/orders", "h1"},
	{"settings", "/settings", "h2"},
	{"source", "/settings/edit?kind=source&preset=shopify", "h1"},
	{"gateway", "/settings/edit?kind=refund&name=refund", "h1"},
	{"letterhead", "/settings/shop", "h1"},
}

// The shop's pages look as TestConsoleLooks wants the others, and begin within a phone's first screen.
func TestShopPages(t *testing.T) {
	t.Parallel()
	b := newBrowser(t)
	shop, base := sampleShop(t)
	must(shop.Client.Order(t.Context(), base, harness.OrderBody("EVT-AGAIN", "ORD-3034", sample.Account, "14500.00", harness.Line{SKU: "CF-ARA-500", Quantity: 80})))(t)
	addPaymentAndBox(t, shop)
	for _, l := range []screen{{"phone", 320, 568, "light", "es-MX"}, {"dark", 1200, 900, "dark", "en-GB"}} {
		b.lookLike(t, l)
		for _, p := range shopPages {
			b.open(t, base+p.path)
			b.inFirstScreen(t, l, p.name, "main "+p.first)
			b.looksRight(t, l, "shop-"+p.name)
			b.keepsAmountsWhole(t, p.name)
		}
		b.open(t, base+"/rail")
		b.inFirstScreen(t, l, "rail", "main tbody tr a")
		b.until(t, "five entries in one line", `[...document.querySelectorAll("header nav > ul > li")].filter(e => !e.hidden && e.offsetTop === 0).length === 5`)
		b.click(t, "#more summary")
		b.inFirstScreen(t, l, "menu", "#more .menu li:last-child")
		b.looksRight(t, l, "shop-menu")
	}
	b.stayedHome(t, base)
}

func addPaymentAndBox(t *testing.T, shop *prove.Proof) {
	pay := exec.Command(shop.Exe, "credit", "pay", sample.Account, "10", "MXN", "--id", "R-7", "--db", shop.File)
	pay.Env = harness.Scrubbed()
	must(pay.Output())(t)
	db := must(store.Open(t.Context(), shop.File, db.Options{MustExist: true}))(t)
	defer db.Close()
	must(0, db.Update(t.Context(), func(tx *outbox.Tx) error {
		_, _ = centre.In(tx).AddBox("norte", [32]byte{1}, "test") // the report fails without it
		_, err := centre.In(tx).RecordReport([32]byte{1}, centre.BoxReport{Key: "k", Number: 1, Orders: []centre.ReportedOrder{
			{OrderID: "ORD-1", Amount: "125409.00", Currency: "MXN", DecidedAt: tx.Now(), State: views.OrderDelivered, Accepted: true}}})
		return err
	}))(t)
}

func (b *browser) inFirstScreen(t *testing.T, l screen, name, selector string) {
	t.Helper()
	var bottom float64
	b.eval(t, fmt.Sprintf(`document.querySelector(%q)?.getBoundingClientRect().bottom ?? 0`, selector), &bottom)
	if bottom <= 0 || bottom > float64(l.height) {
		t.Errorf("%s, %s: %s ends at %.0f px of %d", name, l.name, selector, bottom, l.height)
	}
}

// keepsAmountsWhole fails if a line ends within the digits of an amount.
func (b *browser) keepsAmountsWhole(t *testing.T, name string) {
	t.Helper()
	var broken []string
	b.eval(t, `[...document.querySelectorAll("main *")].flatMap(e => [...e.childNodes]).filter(n => n.data).flatMap(n =>
		[...n.data.matchAll(/(?<=MXN\s)[\d.,]+\d/g)].filter(m => {
			const digits = new Range();
			digits.setStart(n, m.index);
			digits.setEnd(n, m.index + m[0].length);
			return digits.getClientRects().length > 1;
		}).map(m => m[0]))`, &broken)
	if len(broken) > 0 {
		t.Errorf("%s breaks amounts over two lines: %q", name, broken)
	}
}

// A customer's receipt is one sheet, on office paper and on a roll of 80 mm. So is the day.
func TestShopPrints(t *testing.T) {
	t.Parallel()
	b := newBrowser(t)
	p, base := sampleShop(t)
	var lines []harness.Line
	for i := range 30 {
		lines = append(lines, harness.Line{SKU: fmt.Sprint("CF-ARA-", 100+i), Quantity: 2})
	}
	must(p.Client.Order(t.Context(), base, harness.OrderBody("EVT-LONG", "LONG", "CUS-7", "10800.00", lines...)))(t)
	const letter = 216
	for path, millimetres := range map[string]float64{"/orders/LONG/slip?paper=page": letter, "/orders/LONG/slip?paper=80&lang=es": 80, "/day": letter} {
		b.open(t, base+path)
		var pdf []byte
		b.must(t, chromedp.ActionFunc(func(ctx context.Context) (err error) {
			pdf, _, err = page.PrintToPDF().WithPreferCSSPageSize(true).Do(ctx)
			return err
		}))
		sheets := regexp.MustCompile(`/MediaBox \[0 0 ([\d.]+)`).FindAllSubmatch(pdf, -1)
		if len(sheets) != 1 {
			t.Errorf("%s prints on %d sheets", path, len(sheets))
		} else if wide := must(strconv.ParseFloat(string(sheets[0][1]), 64))(t) / 72 * 25.4; math.Abs(wide-millimetres) > 1 {
			t.Errorf("%s prints %.0f mm wide, want %.0f", path, wide, millimetres)
		}
	}
}

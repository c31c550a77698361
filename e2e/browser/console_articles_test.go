//go:build integration

package browser

import (
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"comanda/e2e/sample"
)

// An owner with a phone and a scanner receives a delivery without touching the screen, and imports a list.
func TestArticlesInABrowser(t *testing.T) {
	t.Parallel()
	b := newBrowser(t)
	shop, base := sampleShop(t)
	must(0, sample.SampleArticles(t.Context(), shop.File))(t)
	p := &person{browser: b, t: t, shop: shop, screen: screen{"phone", 320, 568, "light", "es-MX"}}
	b.lookLike(t, p.screen)
	enter := func(field, text string) {
		p.await("the focus in "+field, `document.activeElement.id === "`+field+`"`)
		b.must(t, chromedp.KeyEvent(text+"\r"))
	}
	b.open(t, base+"/articles")
	p.tap("Recibir", "Recibir mercancía")
	enter("scan", "2000000000091")
	enter("quantity", "12")
	enter("scan", "pilon")
	p.reads("Cantidad recibida (kg)")
	b.looksRight(t, p.screen, "articles-quantity")
	enter("quantity", "2,5")
	p.reads("Hay 17", "Hay 26.2")
	b.looksRight(t, p.screen, "articles-delivery")

	b.open(t, base+"/articles/import")
	p.upload("Código;Nombre;Precio;Existencias\nTZ-BAR;Taza de barro;90,00;1\n7;Galletas;22,50;9\n")
	p.tap("Ver los cambios", "nuevos: 1, con cambios: 1")
	b.looksRight(t, p.screen, "articles-preview")
	p.tap("Guardar 2 cambios", "Se guardó la lista")
	p.fileSays(`SELECT price || ' ' || stock FROM articles WHERE sku = 'TZ-BAR'`, "90.00 14")

	for _, l := range []screen{p.screen, {"dark", 1200, 900, "dark", "en-GB"}} {
		b.lookLike(t, l)
		for name, path := range map[string]string{"articles": "/articles", "article": "/article?sku=3", "article-new": "/article"} {
			b.open(t, base+path)
			b.looksRight(t, l, name)
		}
	}
	b.stayedHome(t, base)
}

// The supplier has raised prices, and the owner asks what she must order.
func TestPricesInABrowser(t *testing.T) {
	t.Parallel()
	b := newBrowser(t)
	shop, base := sampleShop(t)
	must(0, sample.SampleArticles(t.Context(), shop.File))(t)
	p := &person{browser: b, t: t, shop: shop, screen: screen{"phone", 390, 844, "light", "es-MX"}}
	b.lookLike(t, p.screen)
	typeInto := func(field, text string) {
		b.eval(t, `{ const field = document.querySelector('`+field+`'); field.focus(); field.select() }; 0`, nil)
		b.must(t, chromedp.KeyEvent(text))
	}
	b.open(t, base+"/articles/stock?kind=received&sku=TZ-BAR")
	typeInto("#quantity", "6\t580\r")
	p.reads("Elija si este costo incluye el impuesto")
	p.tap("Con impuesto, como los pago")
	p.tap("Guardar", "más que el precio")
	b.looksRight(t, p.screen, "prices-loss")
	typeInto("#cost", "58\r")
	p.reads("Su costo es ahora 58.00")

	b.open(t, base+"/articles")
	typeInto(`[aria-label="Precio de Taza de barro"]`, "90\r")
	p.reads("Se cambió 1 precio")
	b.eval(t, `for (const sku of ["TZ-BAR", "TT-BAR"]) document.querySelector("[name=pick][value=" + sku + "]").click(); 0`, nil)
	p.tap("Cambiar elegidos por %", "Los artículos que eligió: 2")
	typeInto("#percent", "10\r")
	p.reads("2 precios suben 10 %", "99.00", "286.00")
	p.tap("Guardar 2 precios", "Se cambiaron 2 precios")
	p.fileSays(`SELECT price || ' ' || cost FROM articles WHERE sku = 'TZ-BAR'`, "99.00 50.00")

	for _, l := range []screen{p.screen, {"counter", 1366, 768, "light", "en-GB"}} {
		b.lookLike(t, l)
		for name, path := range map[string]string{"list": "/articles", "low": "/articles?show=low", "percent": "/articles/prices?percent=7", "receive": "/articles/stock?kind=received&sku=TZ-BAR"} {
			b.open(t, base+path)
			b.looksRight(t, l, "prices-"+name)
		}
	}

	// Paper is as narrow as a phone.
	paper := screen{"paper", 700, 900, "light", "es-MX"}
	b.lookLike(t, paper)
	b.open(t, base+"/articles/stock?kind=counted&sku=TT-BAR")
	typeInto("#quantity", "2\r")
	p.reads("Hay 2")
	b.open(t, base+"/articles?show=low")
	b.must(t, emulation.SetEmulatedMedia().WithMedia("print"))
	p.await("a table without the page's controls", `getComputedStyle(document.querySelector("td.by-hand")).display === "table-cell" &&
		![...document.querySelectorAll("input, button, nav")].some(e => e.checkVisibility())`)
	b.keepPicture(t, paper, "prices-low")
	b.stayedHome(t, base)
}

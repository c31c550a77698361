package e2e

import (
	"testing"

	"github.com/chromedp/chromedp"
)

// An owner with a phone and a scanner receives a delivery without touching the screen, and imports a list.
func TestArticlesInABrowser(t *testing.T) {
	b := newBrowser(t)
	shop, base := sampleShop(t)
	must(0, SampleArticles(t.Context(), shop.file))(t)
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
	p.reads("Hay 14", "Hay 26.2")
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

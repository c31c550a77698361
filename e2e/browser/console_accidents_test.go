//go:build integration

package browser

import (
	"strings"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/shoptest"
)

// The box has no screen, and its owner has a phone with the recovery key and a backup. After a stop she restores, and after a
// kill she begins anew. Each accident ends with a sale at the till.
func TestAccidentsOnAPhone(t *testing.T) {
	t.Parallel()
	p := &person{browser: newBrowser(t), t: t, screen: ownersPhone}
	box := shoptest.NewScreenless(t, t.TempDir())
	backup := e2etest.FileWith(t, string(box.Backup))
	p.lookLike(t, ownersPhone)
	p.must(t, emulation.SetTouchEmulationEnabled(true))
	for _, killed := range []bool{false, true} {
		accidents := shoptest.Accidents
		if killed { // the pages are the same as after a stop, and TestAccidents has every accident after a kill
			accidents = accidents[:1]
		}
		for _, a := range accidents {
			t.Logf("%s %s", a.Name, shoptest.OffBy(killed))
			box.Suffer(a, killed)
			base := strings.Replace(box.Server.URL, "127.0.0.1", e2etest.NetworkName, 1)
			p.open(t, base)
			p.reads(a.SaysInSpanish, "Demuestre que este equipo es suyo")
			p.looksRight(t, ownersPhone, "accident-key")
			p.fill("Clave de recuperación", box.Key)
			p.tap("Seguir con la clave", a.SaysInSpanish, "No tengo respaldo")
			p.looksRight(t, ownersPhone, "accident-choose")
			if killed {
				p.beginAnew()
			} else {
				p.restore(backup)
			}
			p.sellAtTheTill(base, killed)
		}
	}
}

func (p *person) restore(backup string) {
	p.t.Helper()
	p.must(p.t, chromedp.SetUploadFiles("#file", []string{backup}, chromedp.ByQuery))
	p.tap("Abrir el respaldo", "Lo que contiene este respaldo")
	p.tap("Solo este equipo la tiene", "La tienda está de vuelta")
}

func (p *person) beginAnew() {
	p.t.Helper()
	p.tap("No tengo respaldo")
	p.must(p.t, chromedp.Click("#anew [name=sure]", chromedp.ByQuery))
	for name, text := range map[string]string{"name": "ana", "password": e2etest.NewcomersPassword, "again": e2etest.NewcomersPassword} {
		p.must(p.t, chromedp.SendKeys("#anew [name="+name+"]", text, chromedp.ByQuery))
	}
	p.tap("Empezar de nuevo", "La tienda empieza de nuevo")
	p.looksRight(p.t, p.screen, "accident-anew")
}

// sellAtTheTill enters an article and sells it. Each start has another port, so the browser is a new till.
func (p *person) sellAtTheTill(base string, newShop bool) {
	p.t.Helper()
	n := &newcomer{cashier: &cashier{browser: p.browser, t: p.t, base: base}}
	n.open(p.t, base+"/article?back=/till")
	n.fill("name", "Café de olla", "price", "35")
	n.touch("main button.primary", "")
	n.touch("dialog button.primary", "") // the till's proposed name
	n.touch("#tiles button", "Café de olla")
	if newShop { // the restored one has sold, so its drawer is open
		n.touch("#offer-float button", "Sin fondo")
	}
	n.hasTotal("35.00", 1)
	n.touch("#pay", "")
	n.sees("#payment")
	n.touch("button.primary", "")
	n.sees("#last", "Venta")
}

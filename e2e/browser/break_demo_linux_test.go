//go:build integration

package browser

import (
	"fmt"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp/kb"

	"comanda/e2e/internal/e2etest"
)

// newGamer opens a demo's first screen.
func newGamer(t *testing.T, l screen) *person {
	b, d := newBrowser(t), e2etest.StartDemo(t)
	b.lookLike(t, l)
	b.must(t, emulation.SetTouchEmulationEnabled(true))
	b.open(t, d.Base+"/demo")
	t.Cleanup(func() { b.stayedHome(t, d.Base) })
	b.inFirstScreen(t, l, "demo", "#kill")
	b.looksRight(t, l, "demo")
	return &person{browser: b, t: t, screen: l}
}

// counts waits until the ledger and the gateway's log differ from the refunds owed by so much, under a sentence.
func (p *person) counts(sentence string, ledger, paid int) {
	p.t.Helper()
	p.await(fmt.Sprintf("%s (ledger %+d, paid %+d)", sentence, ledger, paid), fmt.Sprintf(`(n => n("owed") > 0 && n("ledger") - n("owed") === %d && n("paid") - n("owed") === %d)
		(id => +document.querySelector("#" + id + " b").textContent) && document.getElementById("news").innerText.includes(%q)`, ledger, paid, sentence))
}

// A visitor with a phone taps every button, in Spanish, and always has the counts and the sentence in sight.
func TestBreakItOnAPhone(t *testing.T) {
	t.Parallel()
	p := newGamer(t, looksAt[2])
	p.tap("Que lleguen pedidos", "ahora rompa algo")
	p.counts("Llegan pedidos", 0, 0)
	p.inFirstScreen(t, p.screen, "break", "#kill")
	p.looksRight(t, p.screen, "break-flows")
	p.await("words that fit their buttons", `[...document.querySelectorAll("#buttons button")].every(b => b.scrollWidth <= b.clientWidth)`)
	p.tap("Enviar un webhook", "llegó dos veces")
	p.tap("Matar el relay")
	p.counts("SIGKILL mató al relay", -1, 0)
	p.counts("pagó una sola vez", 0, 0)
	p.tap("Desconectar", "La pasarela no está")
	p.tap("Reembolsar antes", "Usted reembolsó")
	p.tap("Reconectar", "le pide confirmar")
	p.looksRight(t, p.screen, "break-asks")
	p.tap("Confirmar mi reembolso")
	p.counts("comanda no envió el suyo", 0, 0)
	p.tap("Clave de idempotencia", "ya no recibe la clave")
	p.tap("Hacer mentir")
	p.counts("dos veces", 0, 1)
	p.reads("1 de más")
	p.await("the counts in sight", `document.querySelector(".books").getBoundingClientRect().top >= 0`)
	p.looksRight(t, p.screen, "break-doubled")
}

// A visitor plays by keyboard, in English. The focus stays where it is while the page changes, and a screen reader hears the sentence.
func TestBreakItByKeyboard(t *testing.T) {
	t.Parallel()
	p := newGamer(t, looksAt[0])
	tabTo := func(selector string) {
		t.Helper()
		for range 40 {
			var there bool
			p.eval(t, fmt.Sprintf(`document.activeElement.matches(%q)`, selector), &there)
			if there {
				return
			}
			p.press(kb.Tab)
		}
		t.Fatalf("Tab does not reach %s", selector)
	}
	p.inFirstScreen(t, p.screen, "demo", "#wiring svg")
	p.reads("Nothing flows yet")
	p.looksRight(t, p.screen, "break-idle")
	tabTo("[value=start]")
	p.press(kb.Enter, "now break something")
	p.eval(t, `window.stays = true`, new(bool))
	tabTo("#lie")
	p.press(" ")
	p.counts("answered “500 error”", -1, 0)
	p.counts("paid only once", 0, 0)
	p.await("the focus and the spoken sentence", `document.activeElement.id === "lie" && document.getElementById("say").textContent.includes("paid only once")`)
	p.await("a double click to be one press", `(() => {
		let sent = 0;
		const count = (e) => { sent++; e.preventDefault(); e.stopPropagation(); };
		window.addEventListener("submit", count, true);
		for (const id of ["twice", "twice", "outage"]) document.getElementById(id).click();
		window.removeEventListener("submit", count, true);
		return window.clicks ??= sent;
	})() === 2`)
	tabTo("#key")
	p.press(" ", "gets no key")
	p.await("the switch", `document.activeElement.id === "key" && document.activeElement.ariaChecked === "false"`)
	tabTo("#kill")
	p.press(kb.Enter)
	p.counts("SIGKILL ended the relay", -1, 0)
	p.keepPicture(t, p.screen, "break-killed")
	p.counts("twice", 0, 1)
	p.await("a page that was never reloaded", `window.stays`)
	p.inFirstScreen(t, p.screen, "break", "#key")
	p.looksRight(t, p.screen, "break-doubled")
	tabTo("#by_hand")
	p.press(kb.Enter, "asks you to confirm")
	for _, l := range []screen{looksAt[1], looksAt[3]} {
		p.lookLike(t, l)
		p.eval(t, `window.stays = false, setTimeout(() => location.reload()), true`, new(bool))
		p.await("the page in "+l.lang, `window.stays === undefined`)
		p.looksRight(t, l, "break-asks")
	}
}

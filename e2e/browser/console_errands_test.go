//go:build integration

package browser

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
)

// person uses the sample shop by the words on the screen. Touches and single keys count as taps; typing and scrolling do not.
type person struct {
	*browser
	t      *testing.T
	shop   *prove.Proof
	screen screen
	taps   int
}

func newPerson(t *testing.T, l screen) *person {
	b := newBrowser(t)
	shop, base := sampleShop(t)
	b.lookLike(t, l)
	b.must(t, emulation.SetTouchEmulationEnabled(true))
	b.open(t, base)
	t.Cleanup(func() { b.stayedHome(t, base) })
	return &person{browser: b, t: t, shop: shop, screen: l}
}

// await returns the expression's first value that is not null or false. A page that is being left gives errors, which are waited out.
func (p *person) await(what, expression string) (value any) {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.Context, harness.Patience)
	defer cancel()
	for ; ctx.Err() == nil; time.Sleep(25 * time.Millisecond) {
		err := chromedp.Run(ctx, chromedp.Evaluate(`document.readyState === "complete" && (`+expression+`)`, &value))
		if err == nil && value != nil && value != false {
			return value
		}
	}
	p.eval(p.t, `location + " " + document.body.innerText.replace(/\s+/g, " ")`, &value)
	p.t.Fatalf("waited in vain for %q at %s", what, value)
	return nil
}

func (p *person) reads(texts ...string) {
	p.t.Helper()
	for _, text := range texts {
		p.await(text, fmt.Sprintf(`(document.title + " " + document.body.innerText).replace(/\s+/g, " ").includes(%q)`, text))
	}
}

// tap touches the middle of the first control that says these words, and then waits for the texts.
func (p *person) tap(words string, thenReads ...string) {
	p.t.Helper()
	p.tapAt(p.t, words, byFinger, func() (x, y float64) {
		at := p.await(words, fmt.Sprintf(`(() => {
			window.aimed = [...document.querySelectorAll("a, button, summary, label:not(.sr), [placeholder]")]
				.find(e => e.checkVisibility() && (e.placeholder ?? e.innerText).replace(/\s+/g, " ").includes(%q));
			aimed.scrollIntoView({block: "center"});
			const box = aimed.getClientRects()[0];
			return [box.x + box.width / 2, box.y + box.height / 2];
		})()`, words)).([]any)
		return at[0].(float64), at[1].(float64)
	})
	p.taps++
	p.reads(thenReads...)
}

func (p *person) fill(label, text string) {
	p.t.Helper()
	p.tap(label)
	p.must(p.t, input.InsertText(text))
}

// press sends a key as a keyboard does: chromedp.KeyEvent would type a character even if the page has taken the key.
func (p *person) press(key string, thenReads ...string) {
	p.t.Helper()
	k := kb.Keys[[]rune(key)[0]]
	p.must(p.t, input.DispatchKeyEvent(input.KeyDown).WithKey(k.Key).WithText(k.Text).WithWindowsVirtualKeyCode(k.Windows),
		input.DispatchKeyEvent(input.KeyUp).WithKey(k.Key).WithWindowsVirtualKeyCode(k.Windows))
	p.taps++
	p.reads(thenReads...)
}

func (p *person) back(thenReads ...string) {
	p.t.Helper()
	p.eval(p.t, `setTimeout(() => history.back()), true`, new(bool))
	p.taps++
	p.reads(thenReads...)
}

func (p *person) upload(csv string) {
	p.t.Helper()
	file := filepath.Join(p.t.TempDir(), "list.csv")
	if err := os.WriteFile(file, []byte(csv), 0o600); err != nil {
		p.t.Fatal(err)
	}
	p.must(p.t, chromedp.SetUploadFiles("input[type=file]", []string{file}, chromedp.ByQuery))
	p.taps += 2 // the field and the file
}

// finished ends an errand, and checks the page on which it ends.
func (p *person) finished(errand string, taps int) {
	p.t.Helper()
	p.t.Logf("%s: %d taps", errand, p.taps)
	if p.taps != taps {
		p.t.Errorf("%s: want %d taps", errand, taps)
	}
	p.taps = 0
	p.looksRight(p.t, p.screen, errand)
}

func (p *person) fileSays(query, want string) {
	p.t.Helper()
	if err := p.shop.Until(p.t.Context(), query, want); err != nil {
		p.t.Fatal(err)
	}
}

// The cashier, in Spanish on a touch screen, finds a refund, pays it in cash, gives back a part and notes a payment, each
// within its number of taps. Back repeats nothing.
func TestErrandsOfCashier(t *testing.T) {
	t.Parallel()
	p := newPerson(t, screen{"cashier", 1024, 768, "light", "es-MX"})
	p.fill("Cliente, importe", "dona lupe 5,409")
	p.tap("Buscar", "Coincide en")
	p.tap("Doña Lupe", "La pasarela dice que no alcanza el saldo", "El reembolso al cliente sigue sin confirmarse")
	p.finished("find-a-refund", 3)

	p.tap("Marcar como resuelto", "¿El cliente ya recibió su dinero?", "MXN 5,409.00")
	p.tap("Sí, completo")
	p.fill("Motivo", "se le pagó en caja")
	p.tap("Resolver 1 reembolso", "Reembolsado: MXN 5,409.00")
	p.tap("Recibo para el cliente", "La tienda registró este reembolso", "Doña Lupe")
	p.finished("pay-it-in-cash", 5)
	p.fileSays(`SELECT status FROM outbox WHERE aggregate_id = 'ORD-3035'`, "done")

	p.tap("Pedidos", "40 pedidos")
	p.tap("José Ramírez", "Pedido ORD-3033")
	p.tap("Reembolsar todo o una parte", "Se pueden devolver")
	p.fill("Importe a devolver", "130")
	p.fill("TE-CHM-100", "2")
	p.tap("Continuar", "Se simula un reembolso de MXN 130.00", "no se mueve dinero")
	p.tap("Devolver MXN 130.00", "El reembolso de MXN 130.00 solo quedó anotado")
	p.finished("give-back-a-part", 7)
	p.back("ya se había confirmado")
	p.finished("go-back", 1)
	p.fileSays(`SELECT count(*) FROM part_refunds`, "1")

	p.tap("Más")
	p.tap("Clientes", "1 cliente debe")
	p.tap("Abarrotes Núñez", "Movimientos")
	p.fill("Importe", "1,500")
	p.tap("Registrar un abono", "Después")
	p.tap("Confirmar el abono", "Se registró el abono", "Debe MXN 3,000.00")
	p.finished("note-a-payment", 6)
	p.fileSays(`SELECT balance FROM credit_balances`, "3000.00")
}

// The owner, on a small phone at night, sees how the shop stands, retries failed refunds, reads the day and reconciles, each
// within its number of taps.
func TestErrandsOfOwner(t *testing.T) {
	t.Parallel()
	p := newPerson(t, screen{"owner", 320, 568, "dark", "en-US"})
	p.reads("(3) ", "2 customers have not got back MXN 7,209.00", "1 order waits for the warehouse")
	p.finished("see-how-things-stand", 0)

	p.tap("Attention", "The gateway says that the balance is too low")
	p.tap("Retry", "2 refunds: MXN 7,209.00")
	p.fill("Reason", "topped the balance up")
	p.tap("Retry 2 refunds", "Will be tried again", "(1) ")
	p.finished("retry-failed-refunds", 4)
	p.fileSays(`SELECT count(*) FROM outbox WHERE status = 'done' AND aggregate_id IN ('ORD-3035', 'ORD-3036')`, "2")
	p.back("Back, change nothing")
	p.await("no second offer", `!document.querySelector("main .primary")`)
	p.finished("go-back", 1)

	p.tap("Reports", "Net: MXN", "Need attention MXN 0.00")
	p.finished("close-the-day", 1)

	p.tap("Reconciliation", "Mercado Pago")
	p.upload("Date,Order,Type,Amount,Currency\n" + time.Now().Format(time.DateOnly) + ",ORD-9999,refund,-350.00,MXN\n")
	p.tap("Compare", "list.csv", "MXN 350.00")
	p.finished("reconcile", 4)

	p.tap("More")
	p.tap("Customers", "1 customer owes")
	p.tap("Import", ".xlsx")
	p.upload("Cliente;Límite;Moneda\nDoña Lupe;$ 9.000,00;MXN\n")
	p.tap("Show the changes", "MXN 9,000.00")
	p.finished("see-new-limits", 6)

	p.tap("More")
	p.tap("Technical")
	p.tap("Who may come in", "Tokens of programs")
	p.tap("a token")
	p.fill("Name", "till")
	p.press(kb.Enter, "New token")
	p.finished("make-a-token", 6)
}

// The engineer, at three in the morning, reads an order's story, retries a ticket and checks the file, by the keyboard where
// there is a key.
func TestErrandsOfEngineer(t *testing.T) {
	t.Parallel()
	p := newPerson(t, screen{"engineer", 1200, 900, "dark", "en-GB"})
	p.press("/")
	p.must(t, input.InsertText("3037"))
	p.press(kb.Enter, "Hotel Mirador")
	p.press(kb.ArrowDown)
	p.press(kb.Enter, "rejected: 422 out of stock")
	p.tap("Technical", "Ticket 68 is dead")
	p.finished("read-the-story", 5)

	p.tap("More")
	p.tap("Technical", "Truth")
	p.tap("Tickets", "Filter")
	p.tap("dead")
	p.await("dead tickets, and no buttons yet", `location.search === "?status=dead" && !document.querySelector(".acts").checkVisibility()`)
	p.press(kb.ArrowDown)
	p.press("x", "1 chosen")
	p.tap("Retry", "1 delivery")
	p.fill("Reason", "the stock is back")
	p.tap("Retry 1 delivery", "Will be tried again")
	p.finished("retry-a-ticket", 9)
	p.fileSays(`SELECT status FROM outbox WHERE id = 68`, "done")

	p.tap("More")
	p.tap("Technical")
	p.tap("Truth", "The truth, in SQL")
	p.tap("Ask now", "What doctor says")
	p.await("a sound file", `!document.querySelector(".level-wrong")`)
	p.finished("check-the-file", 4)
}

// Arrows walk rows and pages. Shortcuts leave typed text alone, and can be turned off.
func TestShortcuts(t *testing.T) {
	t.Parallel()
	p := newPerson(t, looksAt[0])
	p.keepPicture(t, p.screen, "demo")
	p.tap("Reports", "Net: MXN")
	p.press(kb.ArrowLeft, "→")
	p.press(kb.ArrowRight, "Need attention MXN 7,209.00")
	p.tap("Orders", "40 orders")
	for _, key := range []string{kb.ArrowDown, kb.ArrowDown, kb.ArrowDown, kb.ArrowUp} {
		p.press(key)
	}
	p.await("the second row", `document.activeElement.matches(".list li:nth-child(2) a")`)
	for _, key := range []string{"/", "x", "/", "?", kb.ArrowLeft} {
		p.press(key)
	}
	p.await("the typed text", `document.activeElement.value === "x/?"`)
	p.tap("More", "Technical")
	p.press(kb.Escape)
	p.await("a closed menu", `!document.querySelector("#more").open`)
	p.press("?", "Next and previous row")
	p.looksRight(t, p.screen, "keys")
	p.tap("Use these shortcuts")
	p.press(kb.Escape)
	p.press("/")
	p.await("a key that does nothing", `!document.querySelector("#keys").open && document.activeElement.id !== "q"`)
}

package e2e

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"comanda/store/testrun"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp/kb"
)

// runningDemo is a `comanda demo` in a process group of its own, as a shell starts it.
type runningDemo struct {
	*exec.Cmd
	base, tmp string
	said      string       // on its standard output, up to its address
	log       bytes.Buffer // to be read after Wait
}

func startDemo(t *testing.T, flags ...string) *runningDemo {
	d := &runningDemo{Cmd: exec.CommandContext(t.Context(), builtProgram(t), append([]string{"demo"}, flags...)...), tmp: t.TempDir()}
	d.Env, d.Stderr, d.SysProcAttr = append(scrubbed(), "TMPDIR="+d.tmp), &d.log, &syscall.SysProcAttr{Setpgid: true}
	d.Cancel, d.WaitDelay = func() error { return d.Process.Signal(os.Interrupt) }, patience
	out := must(d.StdoutPipe())(t)
	must(0, d.Start())(t)
	t.Cleanup(func() { _ = d.Wait() })
	lines, address := bufio.NewReader(out), regexp.MustCompile(`(http://\S+)/demo\n`)
	for !address.MatchString(d.said) {
		d.said += must(lines.ReadString('\n'))(t)
	}
	d.base = address.FindStringSubmatch(d.said)[1]
	return d
}

// visitPage gets a page, or posts a form to it, and wants a status. headers are names and values.
func visitPage(t *testing.T, url, form string, status int, headers ...string) string {
	t.Helper()
	r := must(http.NewRequestWithContext(t.Context(), http.MethodGet, url, strings.NewReader(form)))(t)
	r.Close = true
	if form != "" {
		r.Method = http.MethodPost
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	res := must(http.DefaultClient.Do(r))(t)
	defer res.Body.Close()
	body := string(must(io.ReadAll(res.Body))(t))
	if res.StatusCode != status {
		t.Fatalf("%s %s %s: %s, want %d", r.Method, url, form, res.Status, status)
	}
	return body
}

func awaitPage(t *testing.T, url, text string) {
	t.Helper()
	patiently(nil).Await(t, text+" at "+url, func() bool { return strings.Contains(visitPage(t, url, "", 200), text) })
}

// A shop has neither the page nor its switch.
func TestBreakItIsNotInAShop(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	base := must(onMigrated(t).serve(""))(t).url
	visitPage(t, base+"/break", "", 404)
	visitPage(t, base+"/demo", "", 404)
	visitPage(t, base+"/break", "do=key_off", 404)
	if strings.Contains(visitPage(t, base+"/", "", 200), `href="/demo"`) {
		t.Error("a shop calls itself a sample")
	}
}

// Only a form of the demo's own starts the game. The demo's other refunds then go to its gateway, without a warning.
func TestBreakItInTheDemo(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	d := startDemo(t, "--log-level", "info")
	page := d.base + "/break"
	visitPage(t, page, "do=key_off", 403, "Sec-Fetch-Site", "cross-site")
	visitPage(t, page, "do=key_off", 403, "Origin", "http://other.example")
	visitPage(t, page, "do=other", 400)
	if !strings.Contains(visitPage(t, page+"?do=start", "", 200), `data-what="not_started"`) {
		t.Error("the game has started without a press")
	}

	form := regexp.MustCompile(`name="form" value="(\w+)"`).FindStringSubmatch(visitPage(t, page, "do=away", 200))[1]
	visitPage(t, page, "do=twice&form="+form, 200)
	if again := visitPage(t, page, "do=twice&form="+form, 200); strings.Count(again, "<small>twice</small>") != 1 || strings.Contains(again, form) {
		t.Errorf("a form that was sent twice must give one order and a new form: %s", again)
	}
	if keyless := visitPage(t, page, "do=key_off", 200); !strings.Contains(keyless, "bring it back first") || !strings.Contains(keyless, `href="/demo"`) {
		t.Errorf("with the gateway away, the page must advise its return, and link to the demo: %s", keyless)
	}
	visitPage(t, page, "do=key_on", 200)
	c := newClient()
	defer c.close()
	must(c.order(t.Context(), d.base, orderBody("EVT-1", "ORD-2041", "CUS-7", "2154.00", line{"CF-ARA-500", 12})))(t)
	must(c.do(t.Context(), http.MethodPost, d.base+"/api/relay/run", ""))(t) // the demo's own relay meets the waiting refund
	if ready := visitPage(t, d.base+"/readyz", "", 200); strings.Contains(ready, "no address") {
		t.Errorf("the demo warns: %s", ready)
	}
	visitPage(t, page, "do=back", 200)
	awaitPage(t, d.base+"/orders/ORD-2041", "re_lab")

	must(0, d.Process.Signal(os.Interrupt))(t)
	must(0, d.Wait())(t)
	if strings.Contains(d.log.String(), "method=GET path=/break") {
		t.Error("the page's questions fill the terminal")
	}
}

// However the demo ends, its relay ends too. After Ctrl-C no file is left.
func TestBreakItLeavesNothing(t *testing.T) {
	testrun.Slow(t, "starts several servers")
	for name, end := range map[string]func(pid int) error{
		"Ctrl-C":  func(pid int) error { return syscall.Kill(-pid, syscall.SIGINT) },
		"SIGTERM": func(pid int) error { return syscall.Kill(pid, syscall.SIGTERM) },
		"SIGKILL": func(pid int) error { return syscall.Kill(pid, syscall.SIGKILL) },
	} {
		t.Run(name, func(t *testing.T) {
			d := startDemo(t)
			relay := must(strconv.Atoi(regexp.MustCompile(`relay: process (\d+)`).FindStringSubmatch(visitPage(t, d.base+"/break", "do=lie", 200))[1]))(t)
			runs := func() bool {
				args, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", relay)) // a zombie has none
				return bytes.Contains(args, []byte("\x00relay\x00--db\x00"+d.tmp))
			}
			if !runs() {
				t.Fatalf("process %d is no relay on the demo's file", relay)
			}
			must(0, end(d.Process.Pid))(t)
			err := d.Wait()
			for deadline := time.Now().Add(20 * time.Second); runs(); time.Sleep(10 * time.Millisecond) {
				if time.Now().After(deadline) {
					_ = syscall.Kill(relay, syscall.SIGKILL)
					t.Fatal("the relay has outlived the demo")
				}
			}
			if left := must(os.ReadDir(d.tmp))(t); name != "SIGKILL" && (err != nil || len(left) > 0) {
				t.Errorf("the demo ended with %v and left %v: %s", err, left, &d.log)
			}
		})
	}
}

// newGamer opens a demo's first screen.
func newGamer(t *testing.T, l screen) *person {
	b, d := newBrowser(t), startDemo(t)
	b.lookLike(t, l)
	b.must(t, emulation.SetTouchEmulationEnabled(true))
	b.open(t, d.base+"/demo")
	t.Cleanup(func() { b.stayedHome(t, d.base) })
	b.inFirstScreen(t, l, "demo", ".ways li")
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
	p := newGamer(t, looksAt[2])
	p.tap("Rómpala", "ahora rompa algo")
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
	p.eval(t, `setTimeout(() => location = "/break"), true`, new(bool))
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

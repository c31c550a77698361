//go:build integration

package browser

import (
	"bufio"
	"encoding/json"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/chromedp/chromedp"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
)

// A newcomer follows the beginning of "Take a payment". Their first card is declined.
func TestBuyerPaysAtTheFakeStripe(t *testing.T) {
	b := newBrowser(t)
	guide := e2etest.ReadText(t, "../../handlers/manual/payment.md")
	dir := t.TempDir()
	e2etest.WriteText(t, filepath.Join(dir, "comanda.toml"), regexp.MustCompile("(?s)```toml[^\n]*\n(.*?)```").FindStringSubmatch(guide)[1])
	dev := exec.Command(e2etest.BuiltProgram(t), "dev", "--addr", "127.0.0.1:0", "--responses", `{"order.ended":{}}`)
	dev.Dir, dev.Env, dev.SysProcAttr = dir, harness.Scrubbed(), harness.ProcAttr()
	stdout := must(dev.StdoutPipe())(t)
	if err := dev.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = dev.Process.Signal(syscall.SIGTERM), dev.Wait() }() // it may have ended
	var ready struct{ URL, Stripe string }
	if err := json.Unmarshal(must(bufio.NewReader(stdout).ReadBytes('\n'))(t), &ready); err != nil {
		t.Fatal(err)
	}
	order := strings.ReplaceAll(regexp.MustCompile(`(?s)-d '(.*?)'`).FindStringSubmatch(guide)[1], "http://127.0.0.1:8080", ready.URL)
	e2etest.Ask(t, "POST", ready.URL+"/api/runs?step=session&wait=1m", order, "Content-Type", "application/json")

	b.must(t, chromedp.Navigate(ready.Stripe), chromedp.Click("li a", chromedp.ByQuery))
	b.until(t, "the price", `document.querySelector("h1")?.textContent === "80.00 USD"`)
	if wrong := b.violations(t); len(wrong) > 0 {
		t.Errorf("the page of the checkout: %q", wrong)
	}
	b.must(t, chromedp.Click("#decline", chromedp.ByQuery))
	b.until(t, "the refusal", `document.querySelector("[role=status]").textContent.includes("a card was declined")`)
	b.must(t, chromedp.Click("#pay", chromedp.ByQuery))
	b.until(t, "the console's runs", `location.pathname === "/runs" && document.body.textContent.includes("waits for a signal")`)

	e2etest.Ask(t, "POST", ready.URL+"/dev/advance?by=31m", "")
	if _, run := e2etest.Ask(t, "GET", ready.URL+"/api/runs?key=checkout:7", ""); !strings.Contains(run, `"status":"paid"`) {
		t.Error(run)
	}

	phone := screen{"phone", 320, 640, "light", "es"}
	b.lookLike(t, phone)
	for _, path := range []string{"/runs", "/runs/1", "/runs?status=4o2"} {
		b.must(t, chromedp.Navigate(ready.URL+path), chromedp.WaitReady("footer"))
		b.until(t, "the output or the typo", `/status: paid|de 100 a 599/.test(document.querySelector("main").textContent)`)
		b.looksRight(t, phone, path)
	}
}

package e2e

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/testrun"
)

// A shop has neither the page nor its switch.
func TestBreakItIsNotInAShop(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	t.Parallel()
	base := must(shoptest.OnMigrated(t).Serve(""))(t).URL
	e2etest.VisitPage(t, base+"/break", "", 404)
	e2etest.VisitPage(t, base+"/demo", "", 404)
	e2etest.VisitPage(t, base+"/break", "do=key_off", 404)
	if strings.Contains(e2etest.VisitPage(t, base+"/", "", 200), `href="/demo"`) {
		t.Error("a shop calls itself a sample")
	}
}

// Only a form of the demo's own starts the game. The demo's other refunds then go to its gateway, without a warning.
func TestBreakItInTheDemo(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	t.Parallel()
	d := e2etest.StartDemo(t, "--log-level", "info")
	page := d.Base + "/break"
	e2etest.VisitPage(t, page, "do=key_off", 403, "Sec-Fetch-Site", "cross-site")
	e2etest.VisitPage(t, page, "do=key_off", 403, "Origin", "http://other.example")
	e2etest.VisitPage(t, page, "do=other", 400)
	if !strings.Contains(e2etest.VisitPage(t, page+"?do=start", "", 200), `data-what="not_started"`) {
		t.Error("the game has started without a press")
	}

	form := regexp.MustCompile(`name="form" value="(\w+)"`).FindStringSubmatch(e2etest.VisitPage(t, page, "do=away", 200))[1]
	e2etest.VisitPage(t, page, "do=twice&form="+form, 200)
	if again := e2etest.VisitPage(t, page, "do=twice&form="+form, 200); strings.Count(again, "<small>twice</small>") != 1 || strings.Contains(again, form) {
		t.Errorf("a form that was sent twice must give one order and a new form: %s", again)
	}
	if keyless := e2etest.VisitPage(t, page, "do=key_off", 200); !strings.Contains(keyless, "bring it back first") || !strings.Contains(keyless, `href="/demo"`) {
		t.Errorf("with the gateway away, the page must advise its return, and link to the demo: %s", keyless)
	}
	e2etest.VisitPage(t, page, "do=key_on", 200)
	c := harness.NewClient()
	defer c.Close()
	must(c.Order(t.Context(), d.Base, harness.OrderBody("EVT-1", "ORD-2041", "CUS-7", "2154.00", harness.Line{SKU: "CF-ARA-500", Quantity: 12})))(t)
	must(c.Do(t.Context(), http.MethodPost, d.Base+"/api/relay/run", ""))(t) // the demo's own relay meets the waiting refund
	if ready := e2etest.VisitPage(t, d.Base+"/readyz", "", 200); strings.Contains(ready, "no address") {
		t.Errorf("the demo warns: %s", ready)
	}
	e2etest.VisitPage(t, page, "do=back", 200)
	e2etest.AwaitPage(t, d.Base+"/orders/ORD-2041", "re_lab")

	must(0, d.Process.Signal(os.Interrupt))(t)
	must(0, d.Wait())(t)
	if strings.Contains(d.Log.String(), "method=GET path=/break") {
		t.Error("the page's questions fill the terminal")
	}
}

// However the demo ends, its relay ends too. After Ctrl-C no file is left.
func TestBreakItLeavesNothing(t *testing.T) {
	testrun.Slow(t, "starts several servers")
	t.Parallel()
	for name, end := range map[string]func(pid int) error{
		"Ctrl-C":  func(pid int) error { return syscall.Kill(-pid, syscall.SIGINT) },
		"SIGTERM": func(pid int) error { return syscall.Kill(pid, syscall.SIGTERM) },
		"SIGKILL": func(pid int) error { return syscall.Kill(pid, syscall.SIGKILL) },
	} {
		t.Run(name, func(t *testing.T) {
			d := e2etest.StartDemo(t)
			relay := must(strconv.Atoi(regexp.MustCompile(`relay: process (\d+)`).FindStringSubmatch(e2etest.VisitPage(t, d.Base+"/break", "do=lie", 200))[1]))(t)
			runs := func() bool {
				args, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", relay)) // a zombie has none
				return bytes.Contains(args, []byte("\x00relay\x00--db\x00"+d.Tmp))
			}
			if !runs() {
				t.Fatalf("process %d is no relay on the demo's file", relay)
			}
			must(0, end(d.Process.Pid))(t)
			err := d.Wait()
			for deadline := time.Now().Add(harness.Patience); runs(); time.Sleep(10 * time.Millisecond) {
				if time.Now().After(deadline) {
					_ = syscall.Kill(relay, syscall.SIGKILL)
					t.Fatal("the relay has outlived the demo")
				}
			}
			if left := must(os.ReadDir(d.Tmp))(t); name != "SIGKILL" && (err != nil || len(left) > 0) {
				t.Errorf("the demo ended with %v and left %v: %s", err, left, &d.Log)
			}
		})
	}
}

package e2e

import (
	"html"
	"net"
	"os"
	"regexp"
	"strings"
	"testing"

	"comanda/store/testrun"
)

// The demo prints one address and no log. That page says what comanda is, and each of its ways leads to something.
func TestDemoGreetsAVisitor(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	addr := freeAddr(t)
	d := startDemo(t, "--addr", addr)
	if d.base != "http://"+addr {
		t.Errorf("the demo is at %s, want %s", d.base, addr)
	}
	page := visitPage(t, d.base+"/demo", "", 200)
	for _, text := range []string{"comanda is a till for your counter", "sample shop"} {
		if !strings.Contains(page, text) || !strings.Contains(d.said, text) {
			t.Errorf("the page or the terminal does not say %q:\n%s\n%s", text, d.said, page)
		}
	}
	ways := regexp.MustCompile(`(?:href|action)="([^"]+)">(?:<button[^>]*>)?<b>(.+?)</b>`).FindAllStringSubmatch(page, -1)
	shows := map[string]string{"The counter": "This is a sample shop. No money moves.", "The outbox": "user-6", "Break it": "not_started", "The lesson": "ORD-2041"}
	if len(ways) != len(shows) {
		t.Fatalf("the ways in are %q", ways)
	}
	for _, way := range ways {
		text, known := shows[way[2]]
		if !known || !strings.Contains(visitPage(t, d.base+html.UnescapeString(way[1]), "", 200), text) {
			t.Errorf("%s does not show %q", way[2], text)
		}
	}
	if !strings.Contains(visitPage(t, d.base+"/till", "", 200), " data-demo") {
		t.Error("the till would ask a visitor for its name")
	}

	awaitPage(t, d.base+"/", `class="headline good"`)
	if alarm := regexp.MustCompile(`class="also (bad|warn).*`).FindString(visitPage(t, d.base+"/", "", 200)); alarm != "" {
		t.Errorf("the demo does not begin calm: %s", alarm)
	}
	c := newClient()
	defer c.close()
	a := must(c.order(t.Context(), d.base, orderBody("EVT-1", "ORD-2041", "CUS-7", "2154.00", line{"CF-ARA-500", 12})))(t)
	if a.body.Decision != "refund" {
		t.Errorf("the README's order gets %s", a)
	}
	awaitPage(t, d.base+"/orders/ORD-2041", "The effects were only recorded in this file")
	if strings.Contains(visitPage(t, d.base+"/graph", "", 200), ">0</text>") {
		t.Error("the graph has a bare 0 on an arrow")
	}

	must(0, d.Process.Signal(os.Interrupt))(t)
	must(0, d.Wait())(t)
	if regexp.MustCompile(`level=|http://|next start`).MatchString(d.log.String()) {
		t.Errorf("the demo also prints: %s", &d.log)
	}
}

func TestDemoRefusesATakenAddressBeforeItFillsItsFile(t *testing.T) {
	taken := must(net.Listen("tcp", "127.0.0.1:0"))(t)
	defer taken.Close()
	_, errs, code := run(t, nil, builtProgram(t), "demo", "--addr", taken.Addr().String())
	if code == 0 || strings.Contains(errs, "Making up") || !strings.Contains(errs, "can't listen on") {
		t.Errorf("the demo ends with %d, and prints %q", code, errs)
	}
}

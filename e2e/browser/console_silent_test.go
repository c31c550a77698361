//go:build integration

package browser

import (
	"regexp"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/shoptest"
)

// The counter's sentence turns grey and says since when, in the shop's time, while the server hangs and after it has stopped.
func TestConsoleTurnsGrey(t *testing.T) {
	t.Parallel()
	b := newBrowser(t)
	zone := must(time.LoadLocation("Asia/Kolkata"))(t)
	s := must(shoptest.OnFile(t, e2etest.BuiltProgram(t)).Serve("", "--zone", zone.String()))(t)
	const (
		live = `(document.querySelector("#livestate").innerText === "Live")`
		grey = `(new Set(getComputedStyle(document.querySelector("#headline")).color.match(/\d+/g)).size === 1)`
		well = live + ` && !` + grey + ` && !document.body.innerText.includes("No answer")`
	)
	b.lookLike(t, looksAt[0])
	b.must(t, chromedp.Navigate(s.URL+"/?try"), chromedp.WaitReady("footer"))
	turnsGrey := func(name string, fault func()) {
		b.until(t, "a live page", well)
		began := time.Now()
		fault()
		b.until(t, "grey for a server that "+name, grey+` && !`+live)
		t.Logf("%s: grey after %s", name, time.Since(began))
		var said string
		b.eval(t, `document.querySelector("#headline").innerText`, &said)
		since, err := time.ParseInLocation("since "+time.DateTime, regexp.MustCompile(`since \S+ \S+`).FindString(said), zone)
		if err != nil || since.Sub(began).Abs() > 10*time.Minute {
			t.Errorf("at %s it says %q", began.In(zone), said)
		}
	}
	turnsGrey("hangs", s.Halt)
	b.looksRight(t, looksAt[0], "silent")
	s.Resume()
	turnsGrey("has stopped", func() {
		if err := s.EndGently(t.Context()); err != nil {
			t.Fatal(err)
		}
	})
}

//go:build integration

package browser

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/chromedp/cdproto/input"

	"comanda/e2e/internal/harness"
	"comanda/store/testrun"
)

// guardTap swallows a tap that misses window.aimed, and notes in window.tapState how the tap has ended.
const guardTap = `(() => {
	const guard = new AbortController();
	window.tapState = "pending";
	for (const type of ["pointerdown", "touchstart", "mousedown", "click"]) {
		addEventListener(type, (event) => {
			const hit = event.composedPath().includes(window.aimed);
			if (!hit) {
				event.preventDefault();
				event.stopImmediatePropagation();
			}
			const noClickFollows = type === "touchstart" && !hit;
			if (type === "click" || noClickFollows) {
				window.tapState = hit ? "hit" : "missed";
				guard.abort();
			}
		}, {capture: true, passive: false, signal: guard.signal});
	}
})()`

// tapAt touches the point that aim returns. aim also sets window.aimed to the element that it means.
//
// On a busy machine the page can move between the aim and the touch. A tap that would hit something else is repeated.
func (b *browser) tapAt(t *testing.T, what string, aim func() (x, y float64)) {
	t.Helper()
	testrun.Wait{Within: harness.Patience}.Await(t, "a tap that hits "+what, func() bool {
		x, y := aim()
		b.eval(t, guardTap, nil)
		b.must(t,
			input.DispatchTouchEvent(input.TouchStart, []*input.TouchPoint{{X: x, Y: y}}),
			input.DispatchTouchEvent(input.TouchEnd, []*input.TouchPoint{}))
		b.until(t, "the tap on "+what, `window.tapState !== "pending"`) // the next page has no state
		return !b.isTrue(t, `window.tapState === "missed"`)
	})
}

func TestTapFollowsALinkThatMoves(t *testing.T) {
	t.Parallel()
	b := newBrowser(t)
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `<!doctype html><style>a { display: block; height: 200px }</style>
			<main><a href="#meant">meant</a><a href="#other">other</a></main>`)
	}))
	t.Cleanup(site.Close)
	c := &cashier{browser: b, t: t}
	c.sitAt(onPhone)
	c.open(t, site.URL)

	var pagesBefore int
	c.eval(t, "history.length", &pagesBefore)
	c.tapAt(t, "the link", func() (x, y float64) {
		x, y = c.aim("a", "meant")
		c.eval(t, `aimed.parentNode.append(aimed)`, nil)
		return x, y
	})
	c.until(t, "one step to the link that was meant", fmt.Sprintf(`location.hash === "#meant" && history.length === %d`, pagesBefore+1))
}

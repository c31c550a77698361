//go:build integration

package browser

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"

	"comanda/e2e/internal/harness"
	"comanda/store/lab/testrun"
)

// guardTap swallows a tap or click that misses window.aimed, and notes in window.tapState how it has ended.
const guardTap = `(() => {
	const guard = new AbortController();
	const on = (type, listener) => addEventListener(type, listener, {capture: true, passive: false, signal: guard.signal});
	const end = (state) => {
		if (guard.signal.aborted) return;
		window.tapState = state;
		guard.abort();
	};
	window.tapState = "pending";
	for (const type of ["pointerdown", "touchstart", "mousedown", "click"]) {
		on(type, (event) => {
			const hit = event.composedPath().includes(window.aimed);
			if (!hit) {
				event.preventDefault();
				event.stopImmediatePropagation();
			}
			// A touch can't be cancelled until the compositor knows of this listener. Its click then still comes.
			const noClickFollows = type === "touchstart" && event.defaultPrevented;
			if (type === "click" || noClickFollows) end(hit ? "hit" : "missed");
		});
	}
	// The mouse has no click if its element was replaced between press and release.
	on("pointerup", (event) => {
		if (event.pointerType === "mouse") setTimeout(end, 0, "missed");
	});
})()`

// gesture presses and releases at a point.
type gesture func(x, y float64) chromedp.Action

func byMouse(x, y float64) chromedp.Action { return chromedp.MouseClickXY(x, y) }

func byFinger(x, y float64) chromedp.Action {
	return chromedp.Tasks{
		input.DispatchTouchEvent(input.TouchStart, []*input.TouchPoint{{X: x, Y: y}}),
		input.DispatchTouchEvent(input.TouchEnd, []*input.TouchPoint{}),
	}
}

// tapAt presses the point that aim returns. aim also sets window.aimed to the element that it means.
//
// On a busy machine the page can move between the aim and the press. A tap that does not click its element is repeated.
func (b *browser) tapAt(t *testing.T, what string, press gesture, aim func() (x, y float64)) {
	t.Helper()
	testrun.Wait{Within: harness.Patience}.Await(t, "a tap that hits "+what, func() bool {
		x, y := aim()
		b.eval(t, guardTap, nil)
		b.must(t, press(x, y))
		b.until(t, "the tap on "+what, `window.tapState !== "pending"`) // the next page has no state
		return !b.isTrue(t, `window.tapState === "missed"`)
	})
}

// click waits until the first element of a selector is visible, and clicks it with the mouse.
func (b *browser) click(t *testing.T, selector string) {
	t.Helper()
	b.tapAt(t, selector, byMouse, func() (x, y float64) {
		b.until(t, selector, fmt.Sprintf(`(() => {
			window.aimed = document.querySelector(%q);
			if (document.readyState !== "complete" || !aimed?.checkVisibility()) return false;
			aimed.scrollIntoViewIfNeeded();
			const box = aimed.getClientRects()[0];
			window.aimedAt = [box.x + box.width / 2, box.y + box.height / 2];
			return true;
		})()`, selector))
		var at [2]float64
		b.eval(t, "aimedAt", &at)
		return at[0], at[1]
	})
}

// Each case disturbs the first try as a busy machine can. The page must get one click, on the element that was meant.
func TestDisturbedTapIsRepeated(t *testing.T) {
	t.Parallel()
	b := newBrowser(t)
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `<!doctype html><style>a, button { display: block; height: 200px }</style>
			<main><a href="#meant">meant</a><a href="#other">other</a><button>meant</button></main>
			<script>const clicks = []; document.onclick = (event) => { clicks.push(event.target.innerText) }</script>`)
	}))
	t.Cleanup(site.Close)
	afterMove := func(press gesture) gesture {
		return func(x, y float64) chromedp.Action {
			return chromedp.Tasks{evaluate(`aimed.parentNode.append(aimed)`, nil), press(x, y)}
		}
	}
	replaced := func(x, y float64) chromedp.Action {
		return chromedp.Tasks{evaluate(`void (aimed.onmousedown = () => aimed.replaceWith(aimed.cloneNode(true)))`, nil), byMouse(x, y)}
	}
	for _, test := range []struct {
		name, selector string
		first, again   gesture
	}{
		{"a link moves from under the finger", "a", afterMove(byFinger), byFinger},
		{"a link moves from under the mouse", "a", afterMove(byMouse), byMouse},
		{"a pressed button is replaced", "button", replaced, byMouse},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := &cashier{browser: b, t: t}
			c.sitAt(onPhone)
			c.open(t, site.URL)
			var pagesBefore int
			c.eval(t, "history.length", &pagesBefore)
			next := test.first
			press := func(x, y float64) chromedp.Action {
				action := next(x, y)
				next = test.again
				return action
			}
			c.tapAt(t, test.selector, press, func() (x, y float64) { return c.aim(test.selector, "meant") })
			var clicks string
			c.eval(t, "clicks.join()", &clicks)
			if clicks != "meant" {
				t.Errorf("the page got clicks on %q", clicks)
			}
			if test.selector == "a" {
				c.until(t, "one step to the link that was meant", fmt.Sprintf(`location.hash === "#meant" && history.length === %d`, pagesBefore+1))
			}
		})
	}
}

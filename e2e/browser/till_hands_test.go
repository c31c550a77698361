//go:build integration

package browser

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// cashier works in one tab of the till, with a scanner, a keyboard and a finger.
type cashier struct {
	*browser
	t    *testing.T
	base string
	keys int       // pressed by hand so far
	at   time.Time // of the last key
}

// The pace of keys. The browser is told when each was struck, so a busy machine does not turn a scanner into a person.
const byScanner, byHand = 4 * time.Millisecond, 120 * time.Millisecond

// struck is a key with its time. The library's own type for that time keeps only whole seconds.
type struck struct {
	*input.DispatchKeyEventParams
	Timestamp float64 `json:"timestamp"`
}

func (c *cashier) strike(text string, pace time.Duration) {
	c.t.Helper()
	keys := []rune(text)
	first := c.at.Add(byHand)
	if soonest := time.Now().Add(-pace * time.Duration(len(keys))); soonest.After(first) {
		first = soonest
	}
	c.must(c.t, chromedp.ActionFunc(func(ctx context.Context) error {
		for i, key := range keys {
			c.at = first.Add(pace * time.Duration(i))
			time.Sleep(time.Until(c.at)) // no key is struck in the future
			for _, event := range keyEvents(key) {
				if err := cdp.Execute(ctx, input.CommandDispatchKeyEvent, struck{event, float64(c.at.UnixMicro()) / 1e6}, nil); err != nil {
					return err
				}
			}
		}
		return nil
	}))
}

// keyEvents are a keyboard's, which sends the character with the press: a page that stops the press gets no character.
func keyEvents(key rune) []*input.DispatchKeyEventParams {
	events := kb.Encode(key)
	if len(events) == 3 {
		events[0].Text = events[1].Text
		return []*input.DispatchKeyEventParams{events[0], events[2]}
	}
	return events
}

// scan sends codes without a pause, each with Enter.
func (c *cashier) scan(codes ...string) {
	c.t.Helper()
	c.strike(strings.Join(codes, kb.Enter)+kb.Enter, byScanner)
}

func (c *cashier) press(keys string) {
	c.t.Helper()
	c.keys += len([]rune(keys))
	c.strike(keys, byHand)
}

// aim waits for an element with a text in the topmost dialog or the page, and returns its middle.
func (c *cashier) aim(selector, text string) (x, y float64) {
	c.t.Helper()
	c.until(c.t, selector+" "+text, fmt.Sprintf(`!!(window.aimed = [...([...document.querySelectorAll("dialog[open]")].at(-1) ?? document).querySelectorAll(%q)]
		.find(e => e.checkVisibility() && !e.disabled && e.innerText.includes(%q)))`, selector, text))
	var at [2]float64
	c.eval(c.t, `(aimed.scrollIntoView({block: "center"}), (r => [r.x + r.width / 2, r.y + r.height / 2])(aimed.getBoundingClientRect()))`, &at)
	return at[0], at[1]
}

func (c *cashier) tap(selector, text string) {
	c.t.Helper()
	c.tapAt(c.t, selector+" "+text, byFinger, func() (x, y float64) { return c.aim(selector, text) })
}

// tapNumber types on the page's own keypad.
func (c *cashier) tapNumber(number string) {
	c.t.Helper()
	for _, key := range number {
		c.tap(".keypad button", string(key))
	}
}

func (c *cashier) doubleClick(selector string) {
	c.t.Helper()
	x, y := c.aim(selector, "")
	c.must(c.t, chromedp.MouseClickXY(x, y), chromedp.MouseClickXY(x, y, chromedp.ClickCount(2)))
}

// sees waits for an element with all these texts. Any white space counts as one space.
func (c *cashier) sees(selector string, texts ...string) {
	c.t.Helper()
	c.until(c.t, fmt.Sprintf("%s with %q", selector, texts), fmt.Sprintf(`[...document.querySelectorAll(%q)].some(e => e.checkVisibility() &&
		%q.split("|").every(text => e.innerText.replace(/\s+/g, " ").includes(text)))`, selector, strings.Join(texts, "|")))
}

func (c *cashier) hasTotal(total string, lines int) {
	c.t.Helper()
	c.until(c.t, fmt.Sprintf("a total of %s in %d lines", total, lines),
		fmt.Sprintf(`document.querySelector("#total").innerText === %q && document.querySelectorAll("#lines li").length === %d && !document.querySelector("dialog[open]")`, total, lines))
}

func (c *cashier) payExactly() {
	c.t.Helper()
	c.press(kb.F2)
	c.sees("#payment")
	c.press(kb.F2)
}

func (c *cashier) goTo(path string) {
	c.t.Helper()
	c.open(c.t, c.base+path)
	c.sees("#till[data-ready]")
}

var (
	atCounter = screen{"counter", 1280, 800, "light", "es-MX"}
	onTablet  = screen{"tablet", 1024, 768, "dark", "es-MX"}
	onPhone   = screen{"phone", 360, 700, "light", "es-MX"}
)

// sitAt changes the screen. All but the counter's are touched.
func (c *cashier) sitAt(l screen) {
	c.t.Helper()
	c.lookLike(c.t, l)
	c.must(c.t, emulation.SetTouchEmulationEnabled(l != atCounter))
}

//go:build integration

package browser

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/store/lab/testrun"
)

// browser is a real one with one tab. It notes what it asked for and what it complained of.
type browser struct {
	context.Context
	mu         sync.Mutex
	asked      []string
	complaints []string
}

// newBrowser starts Chromium, or skips the test where there is none.
func newBrowser(t *testing.T) *browser {
	t.Helper()
	testrun.Long(t, "a browser walk")
	var exe string
	for _, name := range []string{"chromium", "chromium-browser", "google-chrome"} {
		if path, err := exec.LookPath(name); err == nil && exe == "" {
			exe = path
		}
	}
	if exe == "" {
		t.Skip("needs a browser: install chromium")
	}
	tmp := must(os.MkdirTemp("", "browser"))(t) // t.TempDir is too long for the path of a socket
	t.Cleanup(func() { removeBrowserFiles(t, tmp) })
	opts := append(slices.Clone(chromedp.DefaultExecAllocatorOptions[:]), chromedp.ExecPath(exe), chromedp.WindowSize(1200, 900),
		chromedp.UserDataDir(tmp), chromedp.Env("TMPDIR="+tmp, "HOME="+tmp), chromedp.WSURLReadTimeout(2*time.Minute),
		chromedp.Flag("disable-component-update", true), chromedp.Flag("disable-quic", true), chromedp.Flag("no-proxy-server", true),
		// No page stays open for long enough to repay V8's optimizing compilers.
		chromedp.Flag("js-flags", "--no-turbofan --no-maglev"),
		chromedp.Flag("host-resolver-rules", "MAP "+e2etest.NetworkName+" 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE localhost, EXCLUDE 127.0.0.*, EXCLUDE 192.0.2.1"))
	ctx, stop := chromedp.NewExecAllocator(context.WithoutCancel(t.Context()), opts...)
	t.Cleanup(stop)
	ctx, closeTab := chromedp.NewContext(ctx)
	t.Cleanup(closeTab)
	b := newTab(t, ctx)
	t.Cleanup(func() { // a browser that is closed, not killed, takes its other processes along
		ctx, cancel := context.WithTimeout(ctx, harness.Patience)
		defer cancel()
		_ = chromedp.Cancel(ctx)
	})
	return b
}

// removeBrowserFiles tries until the browser's last process has stopped writing.
func removeBrowserFiles(t *testing.T, dir string) {
	for deadline := time.Now().Add(harness.Patience); os.RemoveAll(dir) != nil; time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Errorf("the browser still writes to %s", dir)
			return
		}
	}
}

// newTab opens a tab. Its first step must have no time limit, which would end the tab with it.
func newTab(t *testing.T, ctx context.Context) *browser {
	t.Helper()
	b := &browser{Context: ctx}
	b.note(ctx)
	if err := chromedp.Run(ctx, network.Enable()); err != nil {
		t.Fatalf("the browser does not start: %v", err)
	}
	return b
}

func (b *browser) note(ctx context.Context) {
	chromedp.ListenTarget(ctx, func(event any) {
		b.mu.Lock()
		defer b.mu.Unlock()
		switch e := event.(type) {
		case *network.EventRequestWillBeSent:
			b.asked = append(b.asked, e.Request.URL)
		case *runtime.EventExceptionThrown:
			b.complaints = append(b.complaints, e.ExceptionDetails.Text+" "+e.ExceptionDetails.URL)
		case *runtime.EventConsoleAPICalled:
			if e.Type == runtime.APITypeError {
				b.complaints = append(b.complaints, fmt.Sprint(e.Args))
			}
		}
	})
}

func (b *browser) must(t *testing.T, actions ...chromedp.Action) {
	t.Helper()
	ctx, cancel := context.WithTimeout(b.Context, harness.Patience)
	defer cancel()
	if err := chromedp.Run(ctx, actions...); err != nil {
		t.Fatalf("the browser: %v", err)
	}
}

// eval runs an expression in the page.
func (b *browser) eval(t *testing.T, expression string, into any) {
	t.Helper()
	b.must(t, evaluate(expression, into))
}

func evaluate(expression string, into any) chromedp.Action {
	return chromedp.Evaluate(expression, into, func(p *runtime.EvaluateParams) *runtime.EvaluateParams { return p.WithAwaitPromise(true) })
}

// until waits for an expression to be true.
func (b *browser) until(t *testing.T, what, expression string) {
	t.Helper()
	page := func() (text string) {
		b.eval(t, expression, new(bool)) // it tells of an exception that has stayed
		b.eval(t, "document.body.innerText", &text)
		return "the page says:\n" + text
	}
	testrun.Wait{Within: harness.Patience, Every: 50 * time.Millisecond, Seen: page}.Await(t, what, func() bool { return b.isTrue(t, expression) })
}

// isTrue is false for an expression that throws, since a page that is still loading lacks its elements. So it is if the
// browser can't evaluate it, as between two pages.
func (b *browser) isTrue(t *testing.T, expression string) (yes bool) {
	t.Helper()
	b.must(t, chromedp.ActionFunc(func(ctx context.Context) error {
		err := evaluate(expression, &yes).Do(ctx)
		if errors.As(err, new(*runtime.ExceptionDetails)) || errors.As(err, new(*cdproto.Error)) {
			return nil
		}
		return err
	}))
	return yes
}

// screen is how a page is looked at.
type screen struct {
	name          string
	width, height int64
	scheme        string
	lang          string
}

var looksAt = []screen{
	{"light", 1200, 900, "light", "en"}, {"dark", 1200, 900, "dark", "es"}, {"phone", 320, 640, "light", "es"}, {"phone-dark", 320, 640, "dark", "en"},
}

func (b *browser) lookLike(t *testing.T, l screen) {
	t.Helper()
	b.must(t, emulation.SetDeviceMetricsOverride(l.width, l.height, 1, l.width < 500),
		emulation.SetEmulatedMedia().WithFeatures([]*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: l.scheme}}),
		network.SetExtraHTTPHeaders(network.Headers{"Accept-Language": l.lang}))
}

// violations asks axe-core what is wrong with the page.
func (b *browser) violations(t *testing.T) []string {
	t.Helper()
	source := must(os.ReadFile("testdata/axe/axe.min.js"))(t)
	b.must(t, chromedp.Evaluate(string(source), nil))
	var text string
	b.eval(t, `axe.run(document, {resultTypes: ["violations"], preload: false}).then(r => JSON.stringify(r.violations.map(v => v.id + ": " + v.nodes.map(n => n.target + " " + (n.any[0] ? n.any[0].message : "")).slice(0, 3).join(" | "))))`, &text)
	var all []string
	if err := json.Unmarshal([]byte(text), &all); err != nil {
		t.Fatal(err)
	}
	return all
}

// strangers are the requests that left the origin.
func (b *browser) strangers(origin string) (all []string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, url := range b.asked {
		if !strings.HasPrefix(url, origin+"/") && !strings.HasPrefix(url, "data:") && url != "about:blank" {
			all = append(all, url)
		}
	}
	return all
}

// stayedHome fails if a request left the origin or a script has failed.
func (b *browser) stayedHome(t *testing.T, origin string) {
	t.Helper()
	if left := b.strangers(origin); len(left) > 0 {
		t.Errorf("requests left the origin: %q", left)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.complaints) > 0 {
		t.Errorf("the browser complains: %q", b.complaints)
	}
}

// open loads a page that must exist.
func (b *browser) open(t *testing.T, url string) {
	t.Helper()
	b.must(t, chromedp.Navigate(url))
	var fine bool
	b.eval(t, `!!document.querySelector("main:not(.p-error)")`, &fine)
	if !fine {
		t.Errorf("%s is an error page", url)
	}
}

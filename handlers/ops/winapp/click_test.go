package winapp

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

const testURL = "http://127.0.0.1:8080/"

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func write(t *testing.T, path, text string) {
	t.Helper()
	noError(t, os.WriteFile(path, []byte(text), 0o600))
}

func equal[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

// pc is a manager, a browser, and a server that takes ten seconds to start and to stop.
type pc struct {
	shop       shop
	service    *service
	afterStart state
	servers    atomic.Int32
	visits     chan string
}

func newPC(t *testing.T) *pc { return &pc{shop: shopIn(t.TempDir()), visits: make(chan string, 10)} }

func (p *pc) query() (*service, error) { return p.service, nil }

func (p *pc) start() error {
	p.service.state = p.afterStart
	return nil
}

func (p *pc) click() click {
	return click{
		in: strings.NewReader("\n"), out: io.Discard, manager: p,
		findShop: func() (shop, error) { return p.shop, nil },
		browse: func(url string) error {
			p.visits <- url
			return nil
		},
		serve: func(ctx context.Context, run Run) (int, error) {
			p.servers.Add(1)
			time.Sleep(10 * time.Second)
			run.Ready(testURL)
			run.Ready(testURL) // as after a change of the settings
			<-ctx.Done()
			time.Sleep(10 * time.Second)
			return 0, nil
		},
	}
}

func TestSecondClick(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPC(t)
		noError(t, writeAddress(p.shop.addressFile(), "http://127.0.0.1:1/")) // of a window that was killed
		first, closeFirst := context.WithCancel(t.Context())
		later, closeLater := context.WithCancel(t.Context())
		go p.click().run(first)
		time.Sleep(time.Second)
		go p.click().run(later)
		time.Sleep(time.Minute)
		equal(t, "servers after a click during the start", p.servers.Load(), 1)
		equal(t, "first visit", <-p.visits, testURL)
		equal(t, "second visit", <-p.visits, testURL)
		equal(t, "further visits", len(p.visits), 0)

		closeFirst()
		go p.click().run(later)
		time.Sleep(time.Minute)
		equal(t, "servers after a click during the stop", p.servers.Load(), 2)
		closeLater()
		time.Sleep(time.Minute)
	})
}

func TestClickBesideAService(t *testing.T) {
	for _, c := range []struct {
		before, afterStart state
		code, visits       int
	}{{running, stopped, 0, 1}, {stopped, running, 0, 1}, {stopped, stopped, exitFailed, 0}} {
		synctest.Test(t, func(t *testing.T) {
			p := newPC(t)
			p.service = &service{program: filepath.Join(t.TempDir(), "comanda.exe"), shop: shopIn(t.TempDir()), state: c.before}
			p.afterStart = c.afterStart
			noError(t, writeAddress(p.service.addressFile(), testURL))
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			equal(t, "exit code", p.click().run(ctx), c.code)
			equal(t, "visits", len(p.visits), c.visits)
			equal(t, "a second shop exists", p.shop.exists(), false)
		})
	}
}

func TestErrorStaysUntilEnter(t *testing.T) {
	for language, prompt := range map[string]string{"de-DE": "Press Enter", "es-MX": "Presione Enter"} {
		synctest.Test(t, func(t *testing.T) {
			var screen strings.Builder
			keys, keyboard := io.Pipe()
			c := newPC(t).click()
			c.in = keys
			c.out = &screen
			c.language = language
			c.serve = func(_ context.Context, run Run) (int, error) {
				fmt.Fprintln(run.Log, "comanda: the cause")
				return exitUsage, nil
			}
			time.AfterFunc(time.Hour, func() { fmt.Fprint(keyboard, "\r\n") })
			began := time.Now()
			equal(t, "exit code", c.run(t.Context()), exitFailed)
			equal(t, "time on the screen", time.Since(began), time.Hour)
			equal(t, screen.String(), strings.Contains(screen.String(), "the cause") && strings.Contains(screen.String(), prompt), true)
		})
	}
}

func TestDoubleClickIsToldFromOtherStarts(t *testing.T) {
	for l, want := range map[launch]bool{
		{consoleProcesses: 1, session: 1, parent: "explorer.exe"}:                     true,
		{consoleProcesses: 1, session: 2, parent: "msedge.exe"}:                       true,
		{consoleProcesses: 2, session: 1, parent: "powershell.exe"}:                   false,
		{consoleProcesses: 3, session: 1, parent: "go.exe"}:                           false,
		{consoleProcesses: 1, session: 1, parent: "SvcHost.exe"}:                      false,
		{consoleProcesses: 1, session: 0, parent: "nssm.exe"}:                         false,
		{consoleProcesses: 1, session: 1, parent: "powershell.exe", redirected: true}: false,
	} {
		equal(t, fmt.Sprint(l), l.isDoubleClick(), want)
	}
}

func TestShopBesideTheProgramComesFirst(t *testing.T) {
	for name, want := range map[string]bool{"comanda.db": true, "comanda.toml": true, "comanda.db.ballast": true, "comanda.exe": false} {
		beside := t.TempDir()
		write(t, filepath.Join(beside, name), "")
		found, err := findShop([]string{beside}, func() (string, error) { return "local", nil })
		noError(t, err)
		equal(t, name, found == shopIn(beside), want)
	}
}

func TestOnlyAWebAddressIsOpened(t *testing.T) {
	path := filepath.Join(t.TempDir(), "address")
	for written, want := range map[string]string{
		BrowserURL("http://[::]:8080", ""):            testURL,
		BrowserURL("http://[::1]:80", ""):             "http://[::1]:80/",
		BrowserURL("https://0.0.0.0:8443", "box.lan"): "https://box.lan:8443/",
		`C:\shop\program.exe`:                         "",
		testURL + `" --flag`:                          "",
	} {
		noError(t, writeAddress(path, written))
		equal(t, written, readAddress(path), want)
	}
}

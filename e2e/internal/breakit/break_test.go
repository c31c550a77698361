//go:build integration && unix

package breakit

import (
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/shoptest"
	"comanda/schema/book"
	"comanda/schema/breakit"
	"comanda/store/lab/testrun"
)

// player plays "Break it" on a server's file, without its page and faster than a visitor.
type player struct {
	*BreakIt
	t *testing.T
}

func newPlayer(t *testing.T, pace breakPace) player {
	p := shoptest.OnMigrated(t)
	server := must(p.Serve(""))(t)
	g := NewBreakIt(t.Context(), p.Exe, p.File)
	g.pace = pace
	g.Opened(server.URL)
	t.Cleanup(func() { must(0, g.Close())(t) })
	return player{g, t}
}

func (p player) until(what string, is func(breakit.Board) bool) breakit.Board {
	p.t.Helper()
	var b breakit.Board
	e2etest.Patiently(func() string { return fmt.Sprintf("%+v", b) }).Await(p.t, what, func() bool {
		b = must(p.Look(p.t.Context()))(p.t)
		return is(b) || b.News.What == breakit.Failed
	})
	if !is(b) {
		p.t.Fatalf("the game has failed before %s: %+v", what, b)
	}
	return b
}

// sees waits for news, and wants the counts with it.
func (p player) sees(what breakit.Event, owed, ledger, paid int) breakit.Board {
	p.t.Helper()
	want := breakit.Counts{Owed: owed, Ledger: ledger, Paid: paid}
	return p.until(fmt.Sprintf("%s with %+v", what, want), func(b breakit.Board) bool { return b.News.What == what && b.Counts == want })
}

func (p player) press(buttons ...breakit.Button) {
	for _, b := range buttons {
		must(0, p.Press(breakit.Press{Button: b}))(p.t)
	}
}

func (p player) confirm(order string) {
	must(0, p.Press(breakit.Press{Button: breakit.Yes, Order: order}))(p.t)
}

// gatewaySaw checks the gateway's own record of the requests for refunds since the last call: whether each had a key, and was paid.
func (p player) gatewaySaw(want string) {
	p.t.Helper()
	got := must(p.gateway.log.Answer(p.t.Context(), `SELECT coalesce(group_concat(iif(key = '', 'keyless', 'key') || iif(performed, ' paid', ' replayed'), ', '), '')
		FROM (SELECT * FROM requests WHERE method = 'POST' ORDER BY id)`))(p.t)
	if got != want {
		p.t.Fatalf("the gateway saw %q, want %q", got, want)
	}
	must(p.gateway.log.Exec(p.t.Context(), `DELETE FROM requests`))(p.t)
}

func isAlive(pid int) bool { return syscall.Kill(pid, 0) == nil }

// Each button has its fault, and only the lack of the key has a refund paid twice.
func TestBreakItButtons(t *testing.T) {
	testrun.Slow(t, "waits in real time")
	t.Parallel()
	seen := make(chan struct{}, 1)
	hold := func() {
		select {
		case <-seen:
		case <-t.Context().Done():
		}
	}
	p := newPlayer(t, breakPace{order: time.Hour, gap: 10 * time.Millisecond, hold: hold, run: 5, most: 20}) // the flow sends its first order and no more
	p.sees(breakit.NotStarted, 0, 0, 0)
	p.press(breakit.Start)
	first := p.sees(breakit.Flows, 1, 1, 1).Relay
	p.press(breakit.Twice)
	p.sees(breakit.Duplicate, 2, 2, 2)
	p.gatewaySaw("key paid, key paid")

	p.press(breakit.Kill)
	if b := p.sees(breakit.Killed, 3, 2, 3); b.News.Process != first || b.Relay != 0 || isAlive(first) {
		t.Errorf("relay %d was to be killed: %+v", first, b)
	}
	seen <- struct{}{}
	p.sees(breakit.Revived, 3, 3, 3)
	p.gatewaySaw("key paid, key replayed")
	p.press(breakit.Lie)
	p.sees(breakit.Lied, 4, 3, 4)
	close(seen) // of the later faults only the outcome is checked
	p.sees(breakit.Repeated, 4, 4, 4)
	p.gatewaySaw("key paid, key replayed")

	p.press(breakit.Away, breakit.Twice, breakit.ByHand)
	p.until("an outage", func(breakit.Board) bool {
		return must(p.ledger.Answer(t.Context(), `SELECT count(*) FROM targets WHERE offline_since IS NOT NULL`))(t) == "1"
	})
	p.sees(breakit.PaidByHand, 6, 4, 5)
	p.press(breakit.Back)
	if b := p.sees(breakit.Asks, 6, 5, 6); b.Asked != "LAB6" {
		t.Errorf("comanda asks about %q", b.Asked)
	}
	p.confirm("LAB6")
	p.sees(breakit.Settled, 6, 6, 6)
	p.confirm("LAB6")
	p.sees(breakit.Flows, 6, 6, 6)
	p.press(breakit.Away)
	p.sees(breakit.Gone, 6, 6, 6)
	p.press(breakit.Back)
	p.sees(breakit.CaughtUp, 6, 6, 6)
	p.gatewaySaw("key paid")

	p.press(breakit.KeyOff, breakit.Kill)
	p.sees(breakit.Doubled, 7, 7, 8)
	p.press(breakit.Lie)
	p.sees(breakit.Doubled, 8, 8, 10)
	p.gatewaySaw("keyless paid, keyless paid, keyless paid, keyless paid")
	p.press(breakit.KeyOn, breakit.Lie)
	if b := p.sees(breakit.Repeated, 9, 9, 11); b.TooMany != 2 {
		t.Errorf("%d too many, want 2", b.TooMany)
	}
	if err := p.Press(breakit.Press{Button: "other"}); !errors.Is(err, breakit.ErrNoButton) {
		t.Errorf("an unknown button gives %v", err)
	}
}

// A visitor who presses everything at once, but leaves the key on, gets each refund paid once.
func TestBreakItAllAtOnce(t *testing.T) {
	testrun.Slow(t, "waits in real time")
	t.Parallel()
	p := newPlayer(t, breakPace{order: time.Millisecond, gap: 10 * time.Millisecond, run: 20, most: 20})
	p.press(breakit.Kill, breakit.Kill, breakit.Lie, breakit.Away, breakit.Twice, breakit.Lie, breakit.Kill, breakit.Back, breakit.Start)
	p.sees(breakit.Over, 20, 20, 20)
}

// A form that is sent twice is one act, and a Yes is about the order that its page showed.
func TestBreakItRepeatedPress(t *testing.T) {
	testrun.Slow(t, "starts the program")
	t.Parallel()
	p := newPlayer(t, breakPace{order: time.Hour, run: 5, most: 5})
	p.press(breakit.Start)
	p.sees(breakit.Flows, 1, 1, 1)
	for _, form := range []string{"a", "a", "b", "a"} {
		must(0, p.Press(breakit.Press{Button: breakit.ByHand, Form: form}))(t)
	}
	p.press(breakit.Away, breakit.Back) // the news of a return waits for all orders
	p.sees(breakit.Asks, 3, 1, 3)
	p.confirm("LAB3")
	p.sees(breakit.Settled, 3, 2, 3)
	p.confirm("LAB3")
	if b := p.sees(breakit.Flows, 3, 2, 3); b.Asked != "LAB2" {
		t.Errorf("comanda asks about %q, want LAB2", b.Asked)
	}
}

// The page says that the gateway or the key is back only if it was gone.
func TestBreakItNothingToBringBack(t *testing.T) {
	testrun.Slow(t, "starts the program")
	t.Parallel()
	p := newPlayer(t, breakPace{order: time.Hour, run: 5, most: 5})
	p.press(breakit.Start)
	p.sees(breakit.Flows, 1, 1, 1)
	for _, b := range []breakit.Button{breakit.Back, breakit.KeyOn} {
		p.press(b)
		if news := must(p.Look(t.Context()))(t).News; news.What != breakit.Flows {
			t.Errorf("%s: the page says %s", b, news.What)
		}
	}
}

// After a No on the order's own page, the game offers its Yes no more.
func TestBreakItAfterANo(t *testing.T) {
	testrun.Slow(t, "starts the program")
	t.Parallel()
	p := newPlayer(t, breakPace{order: time.Hour, run: 1, most: 1})
	p.press(breakit.ByHand)
	p.sees(breakit.Asks, 1, 0, 1)
	var s book.Statement
	order := p.base + "/api/orders/LAB1"
	must(0, p.client.Call(t.Context(), http.MethodGet, order+"/statement", "", &s))(t)
	must(0, p.client.Call(t.Context(), http.MethodPost, order+"/acts", fmt.Sprintf(`{"id":"no","do":"no","question":%q}`, s.Questions[0].ID), nil))(t)
	p.until("the next question", func(b breakit.Board) bool {
		must(0, p.client.Call(t.Context(), http.MethodGet, order+"/statement", "", &s))(t)
		return b.Asked != "" && len(s.Questions) > 0
	})
	p.confirm("LAB1")
	if b := p.sees(breakit.Denied, 1, 0, 1); b.Asked != "" {
		t.Errorf("the game still asks about %s", b.Asked)
	}
}

// The flow pauses without a press, and ends for good.
func TestBreakItIsBounded(t *testing.T) {
	testrun.Slow(t, "starts the program")
	t.Parallel()
	p := newPlayer(t, breakPace{order: time.Millisecond, run: 3, most: 5})
	p.press(breakit.Start)
	p.sees(breakit.Rests, 3, 3, 3)
	p.press(breakit.Start)
	p.sees(breakit.Over, 5, 5, 5)
	p.press(breakit.Kill)
	p.sees(breakit.Over, 5, 5, 5)
}

// The gateway's door lets through neither the world's own routes nor a request without a token.
func TestBreakItDoor(t *testing.T) {
	testrun.Slow(t, "starts the program")
	t.Parallel()
	p := newPlayer(t, breakPace{order: time.Hour, run: 5, most: 5})
	p.press(breakit.Start)
	for path, token := range map[string]string{"/by-hand": "Bearer lab", "/v1/refunds": ""} {
		r := must(http.NewRequestWithContext(t.Context(), http.MethodPost, p.gateway.url+path, strings.NewReader(`{"payment":"pi_LAB1","amount":"1.00"}`)))(t)
		r.Header.Set("Authorization", token)
		res := must(p.client.HTTP.Do(r))(t)
		res.Body.Close()
		if res.StatusCode != http.StatusNotFound {
			t.Errorf("POST %s: %s", path, res.Status)
		}
	}
}

// A relay that can't start is told on the page, and the next press tries again.
func TestBreakItTellsItsOwnFailure(t *testing.T) {
	testrun.Slow(t, "starts the program")
	t.Parallel()
	p := newPlayer(t, breakPace{order: time.Hour, run: 5, most: 5})
	exe := p.exe
	p.exe = filepath.Join(t.TempDir(), "missing")
	p.press(breakit.Kill)
	if b := p.sees(breakit.Failed, 0, 0, 0); !strings.Contains(b.News.Detail, "start the relay") {
		t.Errorf("the page says %q", b.News.Detail)
	}
	p.exe = exe
	p.press(breakit.Start)
	p.sees(breakit.Flows, 1, 1, 1)
}

package console

import (
	"bufio"
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"comanda/handlers/console/internal/page"
	"comanda/store/db"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
	"comanda/store/views"
)

// listen opens a stream and passes its lines on; ended is closed when it is over.
func (s *testShop) listen(after string) (lines chan string, ended chan struct{}) {
	s.Helper()
	r, err := http.NewRequestWithContext(s.Context(), "GET", s.http.URL+"/events", nil)
	if err != nil {
		s.Fatal(err)
	}
	if after != "" {
		r.Header.Set("Last-Event-ID", after)
	}
	res, err := http.DefaultClient.Do(r)
	if err != nil || res.StatusCode != 200 || res.Header.Get("Content-Type") != page.StreamedType {
		s.Fatalf("stream: %v, %v", res, err)
	}
	lines, ended = make(chan string, 100), make(chan struct{})
	go func() {
		defer close(ended)
		defer res.Body.Close()
		for text := bufio.NewScanner(res.Body); text.Scan(); {
			lines <- text.Text()
		}
	}()
	return lines, ended
}

// wait returns the next line that begins so.
func wait(t *testing.T, lines <-chan string, prefix string) string {
	t.Helper()
	timeout := time.After(10 * time.Second)
	for {
		select {
		case line := <-lines:
			if strings.HasPrefix(line, prefix) {
				return line
			}
		case <-timeout:
			t.Fatalf("no line begins with %q", prefix)
		}
	}
}

// A stream tells what came, in this process or another one, names the orders, and ends with the server.
func TestEvents(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	s := newShop(t)
	other, err := storetest.Open(t, s.db.Path(), db.Options{Synchronous: "OFF"})
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	lines, ended := s.listen("")
	wait(t, lines, ": hello")
	s.decide("ORD-1")
	if got := wait(t, lines, "data: "); !strings.Contains(got, `"ORD-1"`) {
		t.Errorf("after an order: %s", got)
	}
	if err := other.Update(t.Context(), func(tx *outbox.Tx) error { return tx.Pause(true, "another process") }); err != nil {
		t.Fatal(err)
	}
	if got := wait(t, lines, "data: "); !strings.Contains(got, `"more":true`) {
		t.Errorf("after a pause by another process: %s", got)
	}
	missed, _ := s.listen("1")
	if got := wait(t, missed, "data: "); !strings.Contains(got, `"more":true`) {
		t.Errorf("to one that has missed something: %s", got)
	}
	second, _ := s.listen("")
	wait(t, second, ": hello")
	s.decide("ORD-2")
	if got := wait(t, second, "data: "); !strings.Contains(got, `"ORD-2"`) {
		t.Errorf("to one that came later: %s", got)
	}
	s.console.EndStreams()
	testrun.Await(t, "the end of the stream", func() bool {
		select {
		case <-ended:
			return true
		default:
			return false
		}
	})
}

// A stream goes on though a request and its answer may take less time than it does.
func TestStreamOutlivesTimeouts(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	const limit = 2 * time.Second // within which the stream must begin, also on a busy machine
	s := newShopWithin(t, limit)
	lines, _ := s.listen("")
	wait(t, lines, ": hello")
	began := time.Now()
	for i := 0; time.Since(began) < limit+time.Second/2; i++ {
		order := fmt.Sprintf("ORD-%d", i)
		s.decide(order)
		if got := wait(t, lines, "data: "); !strings.Contains(got, order) {
			t.Errorf("after %s: %s", order, got)
		}
	}
}

// A stream that came after a look is not open before the next one, whose changes it need not be told.
func TestHelloWaitsForALook(t *testing.T) {
	s := newShop(t)
	h := s.console.site.Hub
	h.Watching = true // this test looks
	opened := make(chan chan string, 1)
	go func() {
		lines, _ := s.listen("")
		opened <- lines
	}()
	for joined := false; !joined; {
		s.get("/orders") // takes longer than a hello
		h.Mu.Lock()
		joined = len(h.Listeners) == 1
		h.Mu.Unlock()
	}
	s.get("/orders")
	select {
	case <-opened:
		t.Error("it is open before anybody has looked")
	default:
		h.Tell(views.Summary{Seq: 7, Changed: true}, true)
		wait(t, <-opened, ": hello")
	}
}

// After Close nobody looks at the file any more, though a stream was open.
func TestCloseEndsTheLooking(t *testing.T) {
	s := newShop(t)
	lines, ended := s.listen("")
	wait(t, lines, ": hello")
	if err := s.console.Close(); err != nil {
		t.Fatal(err)
	}
	<-ended
	if _, ok := s.console.site.Hub.Listen(""); ok {
		t.Error("a closed console lets a stream in")
	}
}

// Beyond so many streams a page is told to do without.
func TestStreamsAreBounded(t *testing.T) {
	h := page.NewHub(newShop(t).db, context.Background())
	defer h.End()
	for range page.MostStreams {
		if _, ok := h.Listen(""); !ok {
			t.Fatal("refused too early")
		}
	}
	if _, ok := h.Listen(""); ok {
		t.Error("one too many was let in")
	}
}

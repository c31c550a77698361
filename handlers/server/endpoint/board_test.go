package endpoint

import (
	"io"
	"net/http"
	"testing"
)

// A request that waits at an address that goes is answered by the next server.
func TestHeldRequestOutlivesItsAddress(t *testing.T) {
	b, arrived := NewBoard(nil), make(chan struct{})
	defer b.Close(0)
	saying := func(text string) []*http.Server {
		return []*http.Server{{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, text) })}}
	}
	all, err := b.Open([]string{"127.0.0.1:0"}, false)
	if err != nil {
		t.Fatal(err)
	}
	old := saying("old")
	b.Connect(old, nil)
	b.Hold()
	held := old[0].Handler
	old[0].Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { close(arrived); held.ServeHTTP(w, r) })
	go func() {
		<-arrived
		if _, err := b.Open([]string{"localhost:0"}, false); err != nil {
			t.Error(err)
		}
		b.Connect(saying("new"), nil)
	}()
	res, err := http.Get(all[0].Base)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	if text, _ := io.ReadAll(res.Body); string(text) != "new" {
		t.Errorf("the answer is %q", text)
	}
}

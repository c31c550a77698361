package cli

import (
	"bytes"
	"testing"

	"comanda/handlers/till/articlelist"
	"comanda/store/db"
	"comanda/store/lab/storetest"
)

// The changes of a plan are streamed, and read like a plan that was printed at once.
func TestArticlesJSONIsStreamed(t *testing.T) {
	list := articlelist.Read([]byte("sku,name,price\nA,Agua [],5\nB,Pan,8"), articlelist.Options{Currency: "MXN"})
	plan, err := list.Preview(t.Context(), storetest.New(t, db.Options{}))
	if err != nil {
		t.Fatal(err)
	}
	var streamed bytes.Buffer
	s := &session{program: Program{Stdout: &streamed}}
	if err := s.articlesJSON(plan); err != nil {
		t.Fatal(err)
	}
	want, err := s.jsonText(plan, "")
	if err != nil {
		t.Fatal(err)
	}
	if streamed.String() != string(want) {
		t.Errorf("%d bytes are held, and this is streamed:\n%s\nwant:\n%s", s.out.Len(), &streamed, want)
	}
}

package target

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"comanda/store/outbox"
)

var refundTicket = outbox.Outgoing{LedgerType: outbox.LedgerRefund, SaleRefs: `{"payment":"P 1"}`, Work: outbox.Work{Payload: `{"amount":5,"currency":"MXN"}`}}

// No answer can lead a list's next request away from the target.
func TestPagesOfAList(t *testing.T) {
	for _, c := range []struct{ address, body, next, want string }{
		{"/p/{payment}/refunds", "", "", "GET http://127.0.0.1/p/P%201/refunds "},
		{"/p/{payment}/refunds", "", "&page=2", "GET http://127.0.0.1/p/P%201/refunds?page=2 "},
		{"/r?p={payment}", "", "&page=2", "GET http://127.0.0.1/r?p=P+1&page=2 "},
		{"/r", "", "/r/7", "GET http://127.0.0.1/r/7 "},
		{"", "{next, payment: .refs.payment}", "c2", `POST http://127.0.0.1/refunds {"next":"c2","payment":"P 1"}`},
		{"/r", "", "http://127.0.0.1:2/r", "no address at this service"},
		{"/r", "", ":2/r", "no address at this service"},
		{"/r", "", "/r/../keys", "no address at this service"},
		{"/r/{capture}", "", "", "needs {capture}"},
	} {
		d, err := New([]Config{{ListURL: c.address, List: c.body, Listed: "{}"}}, 0, "http://127.0.0.1/refunds", "")
		if err != nil {
			t.Fatal(err)
		}
		l, err := d.List(refundTicket, c.next)
		if got := fmt.Sprintf("%s %s %s", l.Method, l.URL, l.Body); (err == nil && got != c.want) || (err != nil && !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%+v: %s, %v", c, got, err)
		}
	}
}

func TestFaultsOfAList(t *testing.T) {
	if faults := (Config{ListURL: "/r"}).Check(); len(faults) != 1 || !strings.Contains(faults[0].Says, "needs listed") {
		t.Errorf("a list without listed: %v", faults)
	}
	if _, err := New([]Config{{ListURL: "http://127.0.0.1:2/r", Listed: "{}"}}, 0, "http://127.0.0.1/refunds", ""); err == nil {
		t.Error("a list at another host is taken")
	}
	for listed, want := range map[string]string{
		`.body`:                    "listed must be an object",
		`{rows: []}`:               `a field "rows"`,
		`{refunds: [{amount: 1}]}`: "gateway_id is missing",
		`{refunds: [{gateway_id: "a", is: "paid"}]}`: "is must be",
		`{next: null}`:                     "refunds is missing",
		`{refunds: null, next: "&page=2"}`: "refunds is missing",
		`{next: 2}`:                        "next must be a text",
	} {
		d, err := New([]Config{{ListURL: "/r", Listed: listed}}, 0, "http://127.0.0.1/refunds", "")
		if err == nil {
			_, err = d.Listed(refundTicket, 1, http.StatusOK, nil, []byte("[]"))
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", listed, err, want)
		}
	}
}

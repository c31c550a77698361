package app_test

import (
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
)

// answering serves one status and body at an address, until the test ends.
func (r *rig) answering(address string, status int, body string) {
	l, err := r.listen(address)
	if err != nil {
		r.Fatal(err)
	}
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		_, _ = io.Copy(io.Discard, req.Body)
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	})}
	go func() { _ = server.Serve(l) }()
	r.Cleanup(func() { _ = l.Close() })
}

var inEnglish = regexp.MustCompile(`lang="en">[^<]*|, but it|not a JSON`)

// What comanda remarks on a gateway's answer is Spanish wherever a Spanish page shows it: in the ticket, its attempts, the
// order's story, the target's pause and the operator log.
func TestRemarksOnAnAnswerAreSpanish(t *testing.T) {
	testrun.Slow(t, "parses many templates")
	pgtest.FileOnly(t, "the rig's file")
	for name, c := range map[string]struct {
		status     int
		body, ends string
	}{
		"the budget is spent": {http.StatusOK, `{"error":"avería"}`, "review"},
		"an unknown word":     {http.StatusOK, `{"id":"re_1","status":"avería"}`, "review"},
		"accepted":            {http.StatusOK, `{"id":"re_1","status":"pending"}`, "pending"},
		"a wrong address":     {http.StatusNotFound, `<html>avería</html>`, "pending"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t)
				r.answering("127.0.0.9:80", c.status, c.body)
				r.start("serve", "--refund-url", "http://127.0.0.9:80/refunds", "--refund-key-ttl", "24h", "--retry-budget", "2")
				r.refundedOrder("http://127.0.0.1:8080", "A")
				time.Sleep(time.Minute)
				r.wantRows(`SELECT status FROM outbox`, c.ends)
				for _, path := range []string{"/rail", "/tickets/1", "/orders/A", "/attention", "/relay"} {
					_, page, _ := strings.Cut(r.page(path, "es"), "<main")
					page, _, _ = strings.Cut(page, "</main>")
					if page == "" {
						t.Fatalf("%s has no main part", path)
					}
					if found := inEnglish.FindAllString(page, -1); found != nil {
						t.Errorf("%s says %q", path, found)
					}
				}
			})
		})
	}
}

// The page of sources tells a refused key from a shop that is away, and says in Spanish what to do about each.
func TestFailingListIsExplainedInSpanish(t *testing.T) {
	testrun.Slow(t, "parses many templates")
	pgtest.FileOnly(t, "the rig's file")
	for name, c := range map[string]struct {
		status int // 0 if nothing listens
		says   string
	}{
		"the key is refused": {http.StatusUnauthorized, "rechaza la llave de API"},
		"nothing listens":    {0, "revise la conexión a internet"},
		"a wrong address":    {http.StatusNotFound, "revise en Ajustes la dirección"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t)
				if c.status != 0 {
					r.answering("127.0.0.9:80", c.status, `{}`)
				}
				r.write("token", "a-token-of-the-shop")
				settings := "[[source]]\nname = 'shop'\npreset = 'shopify'\nurl = 'http://127.0.0.9:80'\ntoken-file = 'token'\ncredit = false\n"
				r.start("serve", "--config", r.write("shop.toml", settings))
				time.Sleep(time.Minute)
				page := r.page("/sources", "es")
				if !strings.Contains(page, c.says) {
					t.Errorf("the page does not say %q:\n%s", c.says, page)
				}
			})
		})
	}
}

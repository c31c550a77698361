package app_test

import (
	"bytes"
	"encoding/json"
	"html"
	"io"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"comanda/handlers/app"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
)

// tillShop is a running shop with articles. In the texts that its methods take, @ stands for its present series.
type tillShop struct {
	*rig
	series string
	stop   func()
}

// inTillShop runs a test on a shop that has sold nothing yet. It is 06:00 there.
func inTillShop(t *testing.T, test func(*tillShop), flags ...string) {
	t.Helper()
	pgtest.FileOnly(t, "the rig's file")
	file := storetest.File(t, "shop.db")
	synctest.Test(t, func(t *testing.T) {
		s := &tillShop{rig: newRig(t)}
		s.db, s.dir = file, filepath.Dir(file)
		s.serve(flags...)
		s.ask("PUT", here+"/api/articles/A", `{"name":"Café molido","price":"20.00","currency":"MXN","tax_rate":"16"}`)
		s.ask("PUT", here+"/api/articles/K", `{"name":"Queso Oaxaca","price":"45.80","unit":"kilo"}`)
		s.ask("PUT", here+"/api/till", `{"cash_step":"0.50"}`)
		s.ask("PUT", here+"/api/customers/LUPE/account", `{"name":"Doña Lupe"}`)
		s.command("credit", "set", "LUPE", "1000", "MXN")
		test(s)
	})
}

func (s *tillShop) serve(flags ...string) {
	s.stop = s.start(append([]string{"serve", "--zone", "America/Mexico_City"}, flags...)...)
}

func (s *tillShop) fill(text string) string { return strings.ReplaceAll(text, "@", s.series) }

// book posts to /api/till/PATH, and lets the relay work.
func (s *tillShop) book(path, body string) {
	s.Helper()
	var entry struct{ Number string }
	if err := json.Unmarshal([]byte(s.ask("POST", here+"/api/till/"+path, s.fill(body))), &entry); err != nil {
		s.Fatal(err)
	}
	s.series, _, _ = strings.Cut(entry.Number, "-")
	time.Sleep(time.Second)
}

func (s *tillShop) sellCoffee(id string) {
	s.Helper()
	s.book("sales", `{"id":"`+id+`","line_items":[{"sku":"A"}],"payments":[{"way":"cash"}]}`)
}

// sellADay makes every kind of entry. It sells for 272.90 at the till and 50.00 on the web, and gives back 160.00.
func (s *tillShop) sellADay() {
	s.Helper()
	s.ask("POST", here+"/api/articles/A/stock", `{"id":"in","kind":"received","quantity":"100"}`)
	s.book("drawer", `{"id":"f","kind":"float","amount":"500"}`)
	s.book("sales", `{"id":"1","line_items":[{"sku":"A","quantity":"2"},{"sku":"K","quantity":"0.5"}],"payments":[{"way":"cash","amount":"100"}]}`)
	s.book("sales", `{"id":"2","line_items":[{"sku":"A"}],"payments":[{"way":"card"}]}`)
	s.book("sales", `{"id":"3","line_items":[{"sku":"A","quantity":"2"}],"payments":[{"way":"card","amount":"15"},{"way":"cash"}]}`)
	s.book("sales", `{"id":"4","customer_id":"LUPE","line_items":[{"sku":"A","quantity":"5"}],"payments":[{"way":"cash","amount":"30"},{"way":"account"}]}`)
	s.book("sales", `{"id":"5","line_items":[{"name":"Envoltura <b>fina</b>","price":"10"}],"payments":[{"way":"transfer"}]}`)
	s.book("sales", `{"id":"6","line_items":[{"sku":"A","discount":"100%"}],"payments":[{"way":"cash"}]}`)
	s.sellCoffee("7")
	s.sellCoffee("8")
	s.book("returns", `{"id":"1","sale":"@-1","line_items":[{"sku":"A","quantity":"1"}],"restock":true}`)
	s.book("returns", `{"id":"2","sale":"@-3","all":true}`)
	s.book("returns", `{"id":"3","sale":"@-4","line_items":[{"sku":"A","quantity":"2"}],"restock":true}`)
	s.book("returns", `{"id":"4","sale":"@-5","all":true}`)
	s.book("returns", `{"id":"5","sale":"@-6","all":true,"restock":true}`)
	s.ask("POST", here+"/webhooks/orders", `{"event_id":"W","order_id":"WEB-1","customer_id":"LUPE","amount":50,"currency":"MXN",
		"line_items":[{"sku":"A","quantity":2,"name":"Pastel para Anacleta","price":25,"total":"50","tax":"6.90"}]}`)
	time.Sleep(time.Second)
	s.book("returns", `{"id":"6","sale":"WEB-1","line_items":[{"sku":"A","quantity":"2"}],"total":"50","restock":true}`)
	s.book("payments", `{"id":"p","customer_id":"LUPE","amount":"30"}`)
	s.book("drawer", `{"id":"o","kind":"out","amount":"7","note":"ice"}`)
	s.book("drawer", `{"id":"z","kind":"closing","amount":"567"}`)
	s.book("drawer", `{"id":"g","kind":"float","amount":"200"}`)
}

// try runs a command that may fail, and returns its exit code and all its output.
func (s *tillShop) try(line string) (int, string) {
	var out bytes.Buffer
	env := s.env
	env.Stdout, env.Stderr, env.Disk.Synchronous = &out, &out, "" // the doctor asks for it
	return app.Main(s.Context(), append(strings.Fields(s.fill(line)), "--db", s.db), env), out.String()
}

func (s *tillShop) run(line string) shown {
	s.Helper()
	code, out := s.try(line)
	if code != 0 {
		s.Errorf("%s ends with %d:\n%s", line, code, out)
	}
	return shown{s, line, out}
}

func (s *tillShop) refuses(line string) shown {
	s.Helper()
	code, out := s.try(line)
	if code == 0 {
		s.Errorf("%s is not refused:\n%s", line, out)
	}
	return shown{s, line, out}
}

// tillsToken is that of a source that is called till.
const tillsToken = "0123456789abcdefghijklmnopqrstuvwxyz"

// send returns an answer's status, its Location and its body.
func (s *tillShop) send(method, path, body string) shown {
	s.Helper()
	req, _ := http.NewRequest(method, here+s.fill(path), strings.NewReader(s.fill(body)))
	req.Header.Set("Content-Type", "application/json")
	if !strings.HasPrefix(body, "{") {
		req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	if strings.HasPrefix(path, "/webhooks/till/") {
		req.Header.Set("Authorization", "Bearer "+tillsToken)
	}
	res, err := (&http.Transport{DialContext: s.dial, DisableKeepAlives: true}).RoundTrip(req)
	if err != nil {
		s.Fatal(err)
	}
	defer res.Body.Close()
	text, _ := io.ReadAll(res.Body)
	return shown{s, path, res.Status + " " + res.Header.Get("Location") + "\n" + string(text)}
}

func (s *tillShop) page(path string) shown { s.Helper(); return s.send("GET", path, "") }

// shown is a page or a command's output. Its texts are looked for in the source, and as a person reads it.
type shown struct {
	s          *tillShop
	what, text string
}

var markup = regexp.MustCompile(`<[^>]*>`)

func (p shown) read() string {
	return strings.Join(strings.Fields(html.UnescapeString(markup.ReplaceAllString(p.text, " "))), " ")
}

func (p shown) check(want bool, texts []string) shown {
	p.s.Helper()
	for _, text := range texts {
		if text = p.s.fill(text); want != (strings.Contains(p.text, text) || strings.Contains(p.read(), text)) {
			p.s.Errorf("%s: %q wanted: %t\n%.3000s", p.what, text, want, p.read())
		}
	}
	return p
}

func (p shown) has(texts ...string) shown   { p.s.Helper(); return p.check(true, texts) }
func (p shown) lacks(texts ...string) shown { p.s.Helper(); return p.check(false, texts) }

package app_test

import (
	"database/sql"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"comanda/e2e/world/standin"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
)

// wooShop is the stand-in of a WooCommerce shop, with its books in memory.
type wooShop struct {
	http.ServeMux
	mu      sync.Mutex
	effects []standin.Effect
	fault   string    // of the next refund through the gateway: "reject", "decline", "drop", "lose" or "slow"; after "record ", of a manual one
	thaws   time.Time // until then it answers 402

	// withoutSKUs has the names of the only products by their ids, if no search for a SKU is to find any.
	withoutSKUs map[string]string

	keepsNoStock bool // its products don't manage their stock, and its orders count no pieces

	inheritsSKU bool // the SKU MUG is that of product 20, whose variations have their own stock
}

var withoutStock = strings.NewReplacer(`"manage_stock":true`, `"manage_stock":false`, "_reduced_stock", "other", "_restock_refunded_items", "other")

func (w *wooShop) Grant() (string, int) { return "", 0 }

func (w *wooShop) Make(_ string, e standin.Effect) standin.Made {
	fault := ""
	if e.Fields["api_refund"] == true {
		fault, w.fault = w.fault, ""
	}
	if ofRecord, is := strings.CutPrefix(w.fault, "record "); is && e.Kind == "refund" {
		fault, w.fault = ofRecord, ""
	}
	if refused := map[string]standin.Cause{"reject": http.StatusBadRequest, "decline": standin.Declined, "drop": http.StatusBadGateway}[fault]; refused != 0 {
		return standin.Made{Refused: refused}
	}
	e.ID, e.State, e.At = int64(100+len(w.effects)), standin.Done, today
	if fault == "slow" { // the shop has its record long before the bank answers
		e.State = standin.Pending
		w.effects = append(w.effects, e)
		w.mu.Unlock()
		time.Sleep(45 * time.Second)
		w.mu.Lock()
		e.State = standin.Done
		w.effects[e.ID-100] = e
		return standin.Made{Effect: e}
	}
	w.effects = append(w.effects, e)
	if fault == "lose" {
		return standin.Made{Refused: http.StatusBadGateway}
	}
	return standin.Made{Effect: e}
}

func (w *wooShop) Find(kind, subject string) (all []standin.Effect) {
	for _, e := range w.effects {
		if e.Kind == kind && (subject == "" || subject == e.Subject) {
			all = append(all, e)
		}
	}
	return all
}

func (r *rig) wooShop(address string) *wooShop { return r.vendorsShop("woocommerce", address) }

// vendorsShop serves the routes of a vendor from such books.
func (r *rig) vendorsShop(vendor, address string) *wooShop {
	w := &wooShop{}
	for _, g := range standin.All() {
		for pattern, route := range g.Routes() {
			if g.Rules().Name != vendor {
				break
			}
			w.HandleFunc(pattern, func(out http.ResponseWriter, req *http.Request) {
				body, _ := io.ReadAll(req.Body)
				w.mu.Lock()
				defer w.mu.Unlock()
				if time.Now().Before(w.thaws) {
					http.Error(out, `{"errors":"Unavailable Shop"}`, http.StatusPaymentRequired)
					return
				}
				a := route(&standin.Call{Request: req, Books: w, Raw: body, Currency: "MXN"})
				if w.withoutSKUs != nil && req.Method == http.MethodGet && strings.Contains(req.URL.Path, "/products") {
					a = w.withoutSKU(req.PathValue("id"), a)
				}
				if w.inheritsSKU && req.Method == http.MethodGet {
					a = withInheritedSKU(req, a)
				}
				out.Header().Set("Content-Type", "application/json")
				out.WriteHeader(a.Status)
				text, _ := json.Marshal(a.Body)
				if w.keepsNoStock {
					text = []byte(withoutStock.Replace(string(text)))
				}
				_, _ = out.Write(text)
			})
		}
	}
	l, err := r.listen(address)
	if err != nil {
		r.Fatal(err)
	}
	go func() { _ = http.Serve(l, w) }()
	r.Cleanup(func() { _ = l.Close() })
	return w
}

// call is a request of the shop's own staff.
func (w *wooShop) call(method, path, body string) string {
	req, out := httptest.NewRequest(method, "/wp-json/wc/v3/"+path, strings.NewReader(body)), httptest.NewRecorder()
	req.Header.Set("Content-Type", "application/json")
	w.ServeHTTP(out, req)
	return out.Body.String()
}

// mug is the id of the article MUG, which began with 100 in stock.
func (w *wooShop) mug() (id, stock int) {
	var found []struct {
		ID    int
		Stock int `json:"stock_quantity"`
	}
	_ = json.Unmarshal([]byte(w.call("GET", "products?sku=MUG", "")), &found)
	return found[0].ID, found[0].Stock
}

func (w *wooShop) failNext(fault string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.fault = fault
	if fault == "frozen" {
		w.thaws = time.Now().Add(time.Minute)
	}
}

func (w *wooShop) deleteRefunds() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for i, e := range w.effects {
		if e.Kind == "refund" {
			w.effects[i].Kind = "deleted"
		}
	}
}

// paidOut counts an order's refunds that went through the gateway.
func (w *wooShop) paidOut(order int) int {
	return strings.Count(w.call("GET", fmt.Sprint("orders/", order, "/refunds"), ""), `"refunded_payment":true`)
}

// stockShop is a comanda beside two WooCommerce shops: the source shop, and the warehouse other.
type stockShop struct {
	*rig
	shop, other *wooShop
	stop        func()
	settings    string
	shopsLead   time.Duration // so far the clock of the shop's staff is ahead
	server      *sql.DB       // a client of PostgreSQL, if the test runs there by the real clock
}

const (
	atShop  = "url = 'http://127.0.0.1:9001'\ntoken-file = 'key'\n"
	atOther = "url = 'http://127.0.0.1:9002'\ntoken-file = 'key'\n"
)

func inStockShop(t *testing.T, settings string, test func(*stockShop)) {
	t.Helper()
	pgtest.FileOnly(t, "the rig's file")
	file := storetest.File(t, "shop.db")
	synctest.Test(t, func(t *testing.T) {
		s := &stockShop{rig: newRig(t)}
		s.db, s.dir = file, filepath.Dir(file)
		s.open(settings)
		test(s)
	})
}

// open starts both shops and comanda.
func (s *stockShop) open(settings string) {
	s.Helper()
	s.shop, s.other = s.wooShop("127.0.0.1:9001"), s.wooShop("127.0.0.1:9002")
	s.write("key", "ck_test:cs_test")
	s.serve(settings)
}

// serve starts with the source shop, whose table the settings continue.
func (s *stockShop) serve(settings string) {
	s.Helper()
	source := "[[source]]\nname = 'shop'\npreset = 'woocommerce'\nsignature = 'none'\ncredit = false\nown-sales = true\n" + atShop
	s.stop = s.start("serve", "--config", s.write("shop.toml", source+settings))
	s.settings = settings
}

// sell has a shop sell 5 mugs for 116.00 each, with shipping for 58.00, and tell a source.
func (s *stockShop) sell(at *wooShop, source string, order int) {
	s.Helper()
	mug, _ := at.mug()
	now := s.env.Now().UTC().Format("2006-01-02T15:04:05")
	at.call("PUT", fmt.Sprint("orders/", order), fmt.Sprintf(`{"total":"638.00","customer_id":0,"date_paid_gmt":%q,"date_created_gmt":%[1]q,
		"line_items":[{"id":1,"sku":"MUG","product_id":%d,"variation_id":0,"quantity":5,"total":"500.00","taxes":[{"id":1,"total":"80.00"}]}],
		"shipping_lines":[{"id":2,"total":"50.00","taxes":[{"id":1,"total":"8.00"}]}]}`, now, mug))
	s.tell(at, source, order)
}

func (s *stockShop) tell(of *wooShop, source string, order int) {
	s.Helper()
	s.ask("POST", here+"/webhooks/"+source+"/orders", of.call("GET", fmt.Sprint("orders/", order), ""))
	s.settle()
}

func (s *stockShop) settle() {
	if s.server == nil {
		time.Sleep(3 * time.Second)
		return
	}
	testrun.Wait{Every: 20 * time.Millisecond, Seen: s.log.String}.Await(s, "the end of all work", func() bool {
		return s.number(`SELECT (SELECT count(*) FROM deliveries WHERE state = 'waiting') + count(*) FROM outbox WHERE status IN ('pending', 'processing')`) == 0
	})
}

func (s *stockShop) do(args ...string) {
	s.Helper()
	s.command(args...)
	s.settle()
}

func (s *stockShop) hasStock(at *wooShop, want int) {
	s.Helper()
	if _, got := at.mug(); got != want {
		s.Fatalf("the stock is %d, want %d\n%s", got, want, s.command("sql", "SELECT idempotency_key, status, detail FROM outbox"))
	}
}

// ticket is the id and the status of the ticket with a key; "" if there is none.
func (s *stockShop) ticket(key string) (id, status string) {
	db := storetest.Client(s, s.db)
	defer db.Close()
	_ = db.QueryRow(`SELECT id, status FROM outbox WHERE idempotency_key = $1`, key).Scan(&id, &status)
	return id, status
}

func (s *stockShop) says(want string, args ...string) {
	s.Helper()
	if got := s.command(args...); !strings.Contains(got, want) {
		s.Fatalf("%q lacks %q:\n%s", args, want, got)
	}
}

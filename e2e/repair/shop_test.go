//go:build integration

package repair

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"comanda/e2e/comandatest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/world"
	"comanda/handlers/shop/triage"
	"comanda/schema/till"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/login"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// Every request goes to the gateway in memory, whatever its address.
const settings = `[refund]
url = "http://127.0.0.1:9000/refunds"
key-ttl = "24h"
lookup-url = "http://127.0.0.1:9000/refunds?key={key}"
lookup-grace = "10s"
`

// The shop has so many orders. The odd ones are refunded, and the last ones come while the gateway is paused.
const (
	orders     = 120
	pausedFrom = 100
)

// isGivenUp says that the order's refund was paid in cash, so the gateway must never make it.
func isGivenUp(order int) bool { return order >= pausedFrom && order%4 == 1 }

// testShop is a box beside a gateway that remembers no key, so that a second send is a second refund.
type testShop struct {
	*testing.T
	box         *comandatest.Box
	options     comandatest.Options
	file        string
	gateway     *world.World
	gatewayFile string
}

// state is the files of a stopped shop and its gateway.
type state struct {
	file, gateway []byte
	at            time.Time
}

// newShop returns a stopped shop. The zero state makes an empty one.
func newShop(t *testing.T, from state) *testShop {
	s := &testShop{T: t, gatewayFile: filepath.Join(t.TempDir(), "gateway.db")}
	s.check(os.WriteFile(s.gatewayFile, from.gateway, 0o600))
	var err error
	s.gateway, err = world.Open(t.Context(), world.Options{DB: s.gatewayFile})
	s.check(err)
	t.Cleanup(func() { _ = s.gateway.Close() })

	s.options = comandatest.Options{Settings: settings, Services: s.gateway.Handler(), Now: from.at}
	s.box = comandatest.Open(t, s.options)
	s.check(s.box.DB().QueryRow(`SELECT file FROM pragma_database_list`).Scan(&s.file))
	s.box.Stop()
	if from.file != nil {
		s.box.Advance(time.Hour) // on the boot clock too, or it would look like a clock that was set
		s.check(os.Remove(s.file))
		s.check(os.WriteFile(s.file, from.file, 0o600))
	}
	return s
}

func (s *testShop) check(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *testShop) command(args ...string) string {
	s.Helper()
	output, err := s.box.Command(args...)
	s.check(err)
	return output
}

// serve is the half of a server that takes orders.
func (s *testShop) serve(do func(*triage.Director)) {
	s.Helper()
	db, err := store.Open(s.Context(), s.file, db.Options{Readers: 1, Synchronous: "OFF", Now: s.box.Now})
	s.check(err)
	defer db.Close()
	do(&triage.Director{DB: db})
}

// order sends one. Every twentieth has so many lines that its event needs overflow pages.
func (s *testShop) order(d *triage.Director, number int) {
	s.Helper()
	customer := "CUS-1"
	if number%2 == 1 {
		customer = "CUS-poor"
	}
	lines := []string{`{"sku":"A","quantity":1}`}
	for i := 0; number%20 == 3 && i < 150; i++ {
		lines = append(lines, fmt.Sprintf(`{"sku":"LONG-NAME-OF-AN-ARTICLE-%030d","quantity":1}`, i))
	}
	body := fmt.Sprintf(`{"event_id":"EVT-%d","order_id":"ORD-%[1]d","customer_id":%q,"amount":100.00,"currency":"MXN","line_items":[%s]}`,
		number, customer, strings.Join(lines, ","))
	_, err := d.Triage(s.Context(), triage.Arrival{}, []byte(body))
	s.check(err)
}

func (s *testShop) sell(d *triage.Director, id string) {
	s.Helper()
	var cart till.Cart
	s.check(json.Unmarshal(fmt.Appendf(nil, `{"id":%q,"currency":"MXN","line_items":[{"name":"Bread","price":"10"}],"payments":[{"way":"cash"}]}`, id), &cart))
	cart.Who = "ana"
	_, err := d.Sell(s.Context(), cart, "")
	s.check(err)
}

// refundsMade counts the gateway's refunds by their order.
func (s *testShop) refundsMade() map[string]int {
	response := httptest.NewRecorder()
	s.gateway.Handler().ServeHTTP(response, httptest.NewRequest(http.MethodGet, "/effects", nil))
	var effects []struct {
		OrderID string `json:"order_id"`
	}
	s.check(json.Unmarshal(response.Body.Bytes(), &effects))
	made := map[string]int{}
	for _, e := range effects {
		made[e.OrderID]++
	}
	return made
}

// tradedShop has refunds that were made, that were given up, and that are still owed.
func tradedShop(t *testing.T) state {
	s := newShop(t, state{})
	s.box.Start(s.options)
	s.serve(func(d *triage.Director) {
		update := func(fn func(*outbox.Tx) error) { s.check(d.DB.Update(t.Context(), fn)) }
		update(func(tx *outbox.Tx) error {
			return login.In(tx).SetAccount("ana", login.RoleOperate, "$argon2id$ana", "ana")
		})
		update(func(tx *outbox.Tx) error {
			return shop.In(tx).SetCredit(shop.Credit{CustomerID: "CUS-1", Currency: "MXN", Limit: "5000.00"}, "ana")
		})
		update(func(tx *outbox.Tx) error {
			return shop.In(tx).SetCredit(shop.Credit{CustomerID: "CUS-poor", Currency: "MXN", Limit: "0.00"}, "ana")
		})
		for number := range orders {
			if number == pausedFrom {
				s.box.Drain()
				update(func(tx *outbox.Tx) error { return tx.PauseTarget(outbox.LedgerRefund, "ana", "") })
			}
			s.order(d, number)
			if number%4 == 0 {
				s.sell(d, fmt.Sprint("sale-", number))
			}
			if isGivenUp(number) {
				id := s.box.Ticket(fmt.Sprint("refund:ORD-", number)).ID
				update(func(tx *outbox.Tx) error {
					_, err := shop.Operator(tx).Act(id, operator.TicketAction{Do: outbox.ActDiscard, Reason: "paid in cash", Who: "ana"})
					return err
				})
			}
		}
		s.box.Drain()
	})
	s.box.Stop()
	s.command("targets", "resume", "refund")
	if made := s.refundsMade(); len(made) != pausedFrom/2 {
		t.Fatalf("the gateway has made %d refunds", len(made))
	}

	s.check(s.gateway.Close())
	s.check(harness.ForgetOriginal(t.Context(), s.file))
	file, err := os.ReadFile(s.file)
	s.check(err)
	gateway, err := os.ReadFile(s.gatewayFile)
	s.check(err)
	return state{file: file, gateway: gateway, at: s.box.Now()}
}

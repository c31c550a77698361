package app_test

import (
	"database/sql"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
)

// datingStripe makes our refund, and then lists only one that the owner has made. Its clock is decades behind the box's.
type datingStripe struct {
	body, header bool  // which of them dates the response
	later        int64 // seconds from our refund to the owner's
	madeAt       atomic.Int64
}

func (g *datingStripe) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	_, _ = io.Copy(io.Discard, r.Body)
	w.Header().Set("Content-Type", "application/json")
	if !g.header {
		w.Header()["Date"] = nil
	}
	switch {
	case r.Method == http.MethodPost:
		g.madeAt.Store(time.Now().Unix())
		created := `"soon"`
		if g.body {
			created = fmt.Sprint(g.madeAt.Load())
		}
		fmt.Fprintf(w, `{"id":"re_1","status":"succeeded","created":%s}`, created)
	case g.madeAt.Load() == 0:
		fmt.Fprint(w, `{"data":[]}`)
	default:
		fmt.Fprintf(w, `{"data":[{"id":"re_2","status":"succeeded","amount":100,"currency":"mxn","payment_intent":"pi_1","created":%d}]}`, g.madeAt.Load()+g.later)
	}
}

func TestResponsePlacesOurRefundOnTheGatewaysClock(t *testing.T) {
	pgtest.FileOnly(t, "the rig's file")
	testrun.Slow(t, "runs four shops")
	for name, c := range map[string]struct {
		gateway *datingStripe
		warns   bool
	}{
		"by its body":        {&datingStripe{body: true, later: 5}, false},
		"by its header":      {&datingStripe{header: true, later: 5}, false},
		"by neither":         {&datingStripe{later: 5}, true},
		"in the same second": {&datingStripe{body: true, header: true}, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t)
			listener, err := r.listen("127.0.0.1:9001")
			if err != nil {
				t.Fatal(err)
			}
			defer listener.Close()
			go func() { _ = http.Serve(listener, c.gateway) }()
			r.write("key", "sk_test_1")
			r.start("serve", "--config", r.write("comanda.toml", "[refund]\npreset = 'stripe'\n"+atShop))
			r.command("credit", "set", "C", "0", "MXN")
			r.ask("POST", here+"/webhooks/orders", `{"event_id":"E","order_id":"O","customer_id":"C","amount":5,"currency":"MXN",
				"line_items":[{"sku":"A","quantity":1}],"refs":{"payment":"pi_1","gateway":"stripe"}}`)
			time.Sleep(6 * time.Minute) // until the first recheck
			statement := r.ask("GET", here+"/api/orders/O/statement", "")
			knowsBoth := strings.Contains(statement, `"given_back":"6.00"`)
			warns := strings.Contains(statement, `"topic":"twice"`)
			if !knowsBoth || warns != c.warns {
				t.Errorf("%s: %s", name, statement)
			}
		})
	}
}

// refundMugsAgain sells five mugs for 580.00, pays for one at the till, and then for a line with the shop's button.
func (s *stockShop) refundMugsAgain(amount, line string) {
	mug, _ := s.shop.mug()
	now := s.env.Now().UTC().Format("2006-01-02T15:04:05")
	s.shop.call("PUT", "orders/7", fmt.Sprintf(`{"total":"638.00","customer_id":0,"date_paid_gmt":%q,"date_created_gmt":%[1]q,
		"line_items":[{"id":1,"sku":"MUG","product_id":%d,"variation_id":0,"quantity":5,"total":"500.00","total_tax":"80.00"}]}`, now, mug))
	s.tell(s.shop, "shop", 7)
	s.ask("POST", here+"/api/till/returns", mugAtTill)
	s.settle()
	s.shop.call("POST", "orders/7/refunds", `{"amount":"`+amount+`","api_refund":true,"line_items":[`+line+`]}`)
}

func TestArticleThatIsRefundedAgainIsReported(t *testing.T) {
	testrun.Slow(t, "runs three shops")
	inStockShop(t, "", func(s *stockShop) {
		s.refundMugsAgain("300.00", `{"id":1,"quantity":5,"refund_total":"300.00"}`)
		s.stands("416.00", 2, "record") // six pieces, within the price of five
	})
	inStockShop(t, "", func(s *stockShop) {
		s.refundMugsAgain("470.00", `{"id":1,"refund_total":"470.00"}`)
		s.stands("586.00", 2, "twice", "record") // by its amount alone
	})
	inStockShop(t, "", func(s *stockShop) {
		s.refundMugsAgain("470.00", `{"id":1,"quantity":5,"refund_total":"470.00"}`)
		s.stands("586.00", 2, "twice", "record")
		page := s.ask("GET", here+"/orders/shop%2F7", "")
		if !strings.Contains(page, "paid twice for the article MUG") {
			s.Errorf("the order's page does not name the article:\n%s", page)
		}
		if topics := s.upgradeWarnings(""); !strings.Contains(topics, "twice") {
			s.Errorf("the upgrade does not report what the articles prove: %s", topics)
		}
		withoutPrices := `UPDATE orders SET line_items = '[{"sku":"MUG","quantity":5},{"sku":"TEA","quantity":1}]'`
		if topics := s.upgradeWarnings(withoutPrices); strings.Contains(topics, "twice") {
			s.Errorf("the upgrade raises a mere doubt: %s", topics)
		}
	})
}

// upgradeWarnings leaves the rows as the migration finds them, runs the upgrade's pass, and returns the indexed topics.
func (s *stockShop) upgradeWarnings(change string) string {
	s.stop()
	db, err := sql.Open("sqlite", s.db)
	if err != nil {
		s.Fatal(err)
	}
	_, err = db.Exec(`UPDATE movements SET known_uptime = ''; DELETE FROM questions; INSERT INTO book_cursor VALUES (1, 7, '');` + change)
	if err != nil {
		s.Fatal(err)
	}
	if err := db.Close(); err != nil {
		s.Fatal(err)
	}
	s.command("upgrade")
	return s.command("sql", "SELECT topic FROM questions")
}

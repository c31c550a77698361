package app_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
)

const webShop = `[[source]]
name = "shop"
signature = "none"
credit = false
own-sales = true
map = '''if .gone then gone({order_id: .id, is: "cancelled", updated_at: .at}) else
  { order_id: .id, number: "#\(.id)", customer_id: 7, customer_name: "Ana Zamarripa", amount: "300.00", currency: "MXN", updated_at: .at,
    paid_at: .paid, refs: {payment}, refunds: [.dispute // empty | {id: "dp_1", amount: "300.00", is: ., chargeback: true}],
    shipping: {name: "Post", total: "58.00"}, shipping_address: {line1: .street, city: "Oaxaca"},
    line_items: [{sku: "MUG", quantity: (.mugs // "2"), name: "Clay mug", price: "121.00", total: "242.00"}] } end'''
`

// rulesFor gives each effect, written as "courier accepted cancelled", its table and its rules.
func rulesFor(effects ...string) (settings string) {
	for _, e := range effects {
		words := strings.Fields(e)
		settings += fmt.Sprintf("[effect.%s]\nurl = \"http://others.example/%[1]s\"\nkey-ttl = \"24h\"\ninsecure-http = true\n", words[0])
		for _, moment := range words[1:] {
			settings += fmt.Sprintf("[[rule]]\non = \"order.%s\"\nticket = %q\n", moment, words[0])
		}
	}
	return settings
}

const courier = "courier accepted changed cancelled"

type handed struct {
	OrderID   string `json:"order_id"`
	Moment    string
	Version   int
	Changed   []string
	Cancelled bool
	Address   struct{ Line1 string }   `json:"shipping_address"`
	Lines     []struct{ Quantity int } `json:"line_items"`
	to, body  string
}

// handingShop is a running web shop whose rules speak to services that honour keys.
type handingShop struct {
	tillShop
	taken  []handed
	keys   map[string]string
	answer func(handed) int // 0 takes the request; a negative status takes it and answers with that error
}

func inHandingShop(t *testing.T, settings string, test func(*handingShop)) {
	t.Helper()
	pgtest.FileOnly(t, "the rig's file")
	file := storetest.File(t, "shop.db")
	synctest.Test(t, func(t *testing.T) {
		s := &handingShop{tillShop: tillShop{rig: newRig(t)}, keys: map[string]string{}}
		s.db, s.dir = file, filepath.Dir(file)
		l, err := s.listen("others.example:80")
		if err != nil {
			t.Fatal(err)
		}
		go func() { _ = http.Serve(l, s) }()
		t.Cleanup(func() { _ = l.Close() })
		s.write("shop.toml", "shop = 'centro'\n"+webShop+settings)
		s.serve()
		test(s)
	})
}

func (s *handingShop) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	h, key := handed{to: r.URL.Path[1:], body: string(body)}, r.Header.Get("Idempotency-Key")
	if err := json.Unmarshal(body, &h); err != nil {
		s.Errorf("%v: %s", err, body)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	status := 0
	if s.answer != nil {
		status = s.answer(h)
	}
	if before, repeated := s.keys[key]; repeated && before != h.body {
		s.Errorf("the key %s came with another body:\n%s\n%s", key, before, body)
	} else if !repeated && status <= 0 {
		s.keys[key], s.taken = h.body, append(s.taken, h)
	}
	w.Header().Set("Content-Type", "application/json")
	if status == 0 {
		fmt.Fprintf(w, `{"id":%q}`, key)
		return
	}
	w.WriteHeader(max(status, -status))
	fmt.Fprintf(w, `{"message":"no way to %s"}`, strings.ToUpper(h.Address.Line1))
}

func (s *handingShop) answers(answer func(handed) int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.answer = answer
}

// tell sends the shop's word on an order. at counts the order's changes.
func (s *handingShop) tell(id string, at int, more string) {
	s.Helper()
	s.ask("POST", here+"/webhooks/shop/orders", fmt.Sprintf(`{"id":%q,"at":%d,%s}`, id, today.Unix()+int64(at), more))
	time.Sleep(time.Second)
}

// got compares all that the services have taken, once they had time for it.
func (s *handingShop) got(want string) {
	s.Helper()
	time.Sleep(10 * time.Minute)
	s.mu.Lock()
	defer s.mu.Unlock()
	var all []string
	for _, h := range s.taken {
		all = append(all, fmt.Sprint(h.to, " ", strings.TrimPrefix(h.OrderID, "shop/"), " ", strings.TrimPrefix(h.Moment, "order."), strings.Trim(fmt.Sprint(" ", h.Changed), "]")))
	}
	if got := strings.ReplaceAll(strings.ReplaceAll(strings.Join(all, "; ")+";", " [;", ";"), " [", " "); got != want+";" {
		s.Errorf("the services got %s\nwant %s;\n%s", got, want, s.command("tickets", "list"))
	}
}

func (s *handingShop) ticket(key string) string {
	return regexp.MustCompile(`\d+`).FindString(s.command("sql", `SELECT id FROM outbox WHERE idempotency_key = '`+key+`'`))
}

// fileHas looks for a text in the stopped shop's files.
func (s *handingShop) fileHas(text string) bool {
	s.stop()
	defer s.serve()
	names, _ := filepath.Glob(s.db + "*")
	return slices.ContainsFunc(names, func(name string) bool {
		content, _ := os.ReadFile(name)
		return bytes.Contains(bytes.ToLower(content), []byte(strings.ToLower(text)))
	})
}

const (
	street  = `"street":"Tinoco 12"`
	another = `"street":"Porfirio 3"`
)

func TestOrderIsHandedOnOnce(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	inHandingShop(t, rulesFor(courier), func(s *handingShop) {
		s.tell("1", 1, street)
		s.tell("1", 2, street+`,"note":"the same again"`)
		s.got("courier 1 accepted")
		shown{&s.tillShop, "the request", s.taken[0].body}.has(`"number":"#1"`, `"customer_name":"Ana Zamarripa"`, `"line1":"Tinoco 12"`, `"amount":"300.00"`,
			`"name":"Clay mug"`, `"quantity":2`, `"total":"242.00"`, `"shipping":{"name":"Post","total":"58.00"}`, `"source":"shop"`, `"version":1`)

		s.tell("1", 4, another)
		s.tell("1", 3, street+`,"mugs":"5"`) // overtaken
		s.run("order refund shop/1 121.00 --id R-1 --article MUG=1 --yes")
		s.tell("1", 5, `"gone":true`)
		s.tell("1", 6, `"gone":true`)
		s.got("courier 1 accepted; courier 1 changed buyer; courier 1 changed line_items given_back; courier 1 cancelled")
		if h := s.taken[2]; h.Lines[0].Quantity != 1 || h.Address.Line1 != "Porfirio 3" || strings.Contains(h.body, "242.00") {
			s.Errorf("after the return: %s", h.body)
		}
		s.taken = nil
		s.tell("1", 7, another)
		s.got("courier 1 changed cancelled")
		s.run("receipt shop/1").has("courier:order.accepted:shop/1").lacks("Tinoco", "Porfirio", "Zamarripa", "Oaxaca")
		s.page("/api/orders/shop%2F1").has("200 OK").lacks("Tinoco", "Porfirio")
	})
}

func TestWhichOrdersAreHandedOn(t *testing.T) {
	testrun.Slow(t, "starts a shop twice")
	inHandingShop(t, "", func(s *handingShop) {
		s.tell("old", 1, street)
		s.stop()
		if !strings.Contains(s.command("sql", "SELECT 'kept ' || count(*) FROM handover_details"), "kept 0") {
			s.Error("an address is kept without a rule")
		}
		s.write("shop.toml", "shop = 'centro'\n"+webShop+rulesFor(courier))
		s.serve()
		s.tell("old", 2, another)
		s.order(here, "REFUSED")
		s.ask("PUT", here+"/api/articles/A", `{"name":"Café","price":"20.00","currency":"MXN"}`)
		s.sellCoffee("at-the-till")
		s.tell("early", 1, street+`,"paid":"2020-01-01T00:00:00Z"`)
		s.got("")
		s.run("order decide shop/early accept --reason checked --yes")
		s.got("courier early accepted") // two orders that are due together may arrive in either order
		s.run("credit set C 100 MXN")
		s.order(here, "OWN")
		s.got("courier early accepted; courier OWN accepted")
		if s.taken[0].Address.Line1 != "Tinoco 12" || s.taken[1].Lines[0].Quantity != 1 {
			s.Errorf("%s\n%s", s.taken[0].body, s.taken[1].body)
		}
	})
}

func TestFailedHandoverHoldsBackItsSuccessors(t *testing.T) {
	testrun.Slow(t, "runs a shop")
	inHandingShop(t, rulesFor("courier accepted changed", "invoice accepted changed", "recall cancelled"), func(s *handingShop) {
		s.answers(func(h handed) int { return map[string]int{"courier shop/1": 422}[h.to+" "+h.OrderID] })
		s.tell("1", 1, street)
		s.tell("1", 2, another)
		s.tell("1", 3, `"gone":true`)
		s.got("invoice 1 accepted; invoice 1 changed buyer")
		s.answers(nil)
		s.taken = nil
		s.tell("2", 1, street)
		slices.SortFunc(s.taken, func(a, b handed) int { return strings.Compare(a.to, b.to) })
		s.got("courier 2 accepted; invoice 2 accepted")

		failed := s.ticket("courier:order.accepted:shop/1")
		s.run("tickets show " + failed).has("no way to").lacks("TINOCO")
		s.run("receipt shop/1 --json").lacks("TINOCO")
		s.run("tickets list").has("it goes out after ticket " + failed)
		s.taken = nil
		s.run("tickets retry " + failed + " --yes")
		s.got("courier 1 accepted; courier 1 changed buyer; recall 1 cancelled")
	})
}

func TestDiscardedHandoverLetsItsSuccessorsGo(t *testing.T) {
	testrun.Slow(t, "runs a shop")
	inHandingShop(t, rulesFor(courier), func(s *handingShop) {
		s.answers(func(h handed) int { return map[int]int{1: 422}[h.Version] })
		s.tell("1", 1, street)
		s.tell("1", 2, another)
		s.got("")
		s.run("tickets discard " + s.ticket("courier:order.accepted:shop/1") + " --reason phoned --yes")
		s.got("courier 1 changed buyer")
	})
}

// A courier that would never hear of a cancellation must not get the order after it.
func TestEndedOrderIsNotHandedOnUnannounced(t *testing.T) {
	testrun.Slow(t, "runs a shop")
	inHandingShop(t, rulesFor("courier accepted", "invoice accepted cancelled"), func(s *handingShop) {
		s.answers(func(handed) int { return 429 })
		s.tell("1", 1, street)
		s.tell("1", 2, `"gone":true`)
		s.answers(nil)
		s.got("invoice 1 accepted; invoice 1 cancelled")
		stopped := s.ticket("courier:order.accepted:shop/1")
		s.run("tickets show "+stopped).has("dead", "this order was cancelled")
		s.try("tickets retry " + stopped + " --yes")
		s.got("invoice 1 accepted; invoice 1 cancelled")
		s.command("tickets", "retry", stopped, "--confirm", "send again", "--yes")
		s.got("invoice 1 accepted; invoice 1 cancelled; courier 1 accepted")
	})
}

// No second cancellation would follow the copy, so the courier would deliver.
func TestCancelledOrderIsNotResentAsAccepted(t *testing.T) {
	testrun.Slow(t, "runs a shop")
	inHandingShop(t, rulesFor(courier), func(s *handingShop) {
		s.tell("1", 1, street)
		s.got("courier 1 accepted")
		accepted := s.ticket("courier:order.accepted:shop/1")
		s.command("tickets", "resend", accepted, "--confirm", "send again")
		s.got("courier 1 accepted; courier 1 accepted")
		s.taken = nil
		s.tell("1", 2, `"gone":true`)
		s.got("courier 1 cancelled")
		s.run("tickets resend " + accepted) // a repeat of the first one
		code, said := s.try("tickets resend " + accepted + " --id 2")
		if code != 1 || !strings.Contains(said, "has had a cancellation") {
			s.Errorf("the resend ends with %d: %s", code, said)
		}
		s.command("tickets", "resend", s.ticket("courier:order.cancelled:shop/1"), "--confirm", "send again")
		s.got("courier 1 cancelled; courier 1 cancelled")
	})
}

func TestResentHandoverTakesItsTurn(t *testing.T) {
	testrun.Slow(t, "takes over a second")
	inHandingShop(t, rulesFor(courier), func(s *handingShop) {
		s.answers(func(h handed) int { return map[int]int{2: 422}[h.Version] })
		s.tell("1", 1, street)
		s.tell("1", 2, another)
		s.command("tickets", "resend", s.ticket("courier:order.accepted:shop/1"), "--confirm", "send again")
		s.got("courier 1 accepted")
		s.answers(nil)
		s.run("tickets retry 3 --yes")
		s.got("courier 1 accepted; courier 1 changed buyer; courier 1 accepted")
	})
}

// An invoice must not be cancelled for a dispute that may yet be won.
func TestDisputeOfAHandedOrder(t *testing.T) {
	testrun.Slow(t, "runs a shop")
	inHandingShop(t, rulesFor(courier), func(s *handingShop) {
		for id, end := range []string{"failed", "done"} {
			s.tell(fmt.Sprint(id), 1, street)
			s.tell(fmt.Sprint(id), 2, street+`,"dispute":"pending"`)
			s.tell(fmt.Sprint(id), 3, street+`,"dispute":"`+end+`"`)
		}
		const all = "courier 0 accepted; courier 0 changed disputed; courier 0 changed disputed; courier 1 accepted; courier 1 changed disputed; courier 1 cancelled"
		s.got(all)
		s.answers(func(handed) int { return 429 })
		s.tell("unsent", 1, street)
		s.tell("unsent", 2, street+`,"dispute":"pending"`)
		s.answers(nil)
		s.got(all)
	})
}

func TestAddressIsKeptOnlyAsLongAsNeeded(t *testing.T) {
	testrun.Slow(t, "starts a shop many times")
	inHandingShop(t, "keep-bodies = '1h'\n"+rulesFor(courier), func(s *handingShop) {
		s.answers(func(h handed) int { return map[string]int{"shop/open": 422}[h.OrderID] })
		s.tell("done", 1, street)
		s.tell("open", 1, another)
		s.tell("early", 1, `"street":"Abasolo 9","paid":"2020-01-01T00:00:00Z"`)
		if !s.fileHas("Tinoco") {
			s.Fatal("the search can't find an address")
		}
		time.Sleep(time.Minute)
		s.stop()
		time.Sleep(72 * time.Hour)
		s.serve()
		time.Sleep(time.Minute) // the nightly care is overdue
		if s.fileHas("Tinoco") || s.fileHas("Abasolo") || !s.fileHas("Porfirio") {
			s.Errorf("the file has the addresses of: done %t, early %t, open %t", s.fileHas("Tinoco"), s.fileHas("Abasolo"), s.fileHas("Porfirio"))
		}
		s.answers(nil)
		s.run("tickets retry " + s.ticket("courier:order.accepted:shop/open") + " --yes")
		s.run("order decide shop/early accept --reason checked --yes")
		s.got("courier done accepted; courier open accepted")
		early := s.ticket("courier:order.accepted:shop/early")
		s.run("tickets show " + early).has("the address of this order is no longer kept")

		s.run("tickets discard " + early + " --reason phoned --yes")
		s.stop()
		s.run("forget shop/7 --yes")
		s.serve()
		if s.fileHas("Porfirio") || s.fileHas("Zamarripa") {
			s.Error("the file has a forgotten customer's address or name")
		}
		s.tell("open", 2, street)
		s.got("courier done accepted; courier open accepted")
	})
}

// The courier has no look-up, so a person is asked about each request that the lost file may have sent.
func TestRestoredFileTellsTheCourierAnew(t *testing.T) {
	testrun.Slow(t, "a restore")
	inHandingShop(t, rulesFor(courier), func(s *handingShop) {
		if strings.HasPrefix(s.db, "postgres") {
			s.Skip("a backup is a file")
		}
		paid := fmt.Sprintf(`,"paid":%q`, s.env.Now().UTC().Format(time.RFC3339))
		s.tell("known", 1, street)
		s.command("backup", s.dir+"/backup.db")
		s.tell("known", 2, another)
		s.tell("lost", 1, street+paid)
		s.got("courier known accepted; courier known changed buyer; courier lost accepted")
		s.stop()
		s.command("restore", s.dir+"/backup.db")
		s.serve()
		s.taken = nil
		s.tell("known", 3, street)
		s.tell("lost", 2, another+paid)
		time.Sleep(10 * time.Minute)
		s.run("tickets resolve " + s.ticket("courier:order.accepted:shop/lost") + " --happened --reason phoned --yes")
		time.Sleep(time.Minute)
		s.tell("known", 4, street)
		s.tell("known", 5, `"gone":true`)
		time.Sleep(10 * time.Minute)
		s.stop()
		var got []string
		for _, h := range s.taken {
			got = append(got, fmt.Sprint(h.OrderID, " ", h.Moment, " ", h.Address.Line1, " ", h.Version > 2))
		}
		if want := "shop/known order.changed Tinoco 12 true; shop/lost order.changed Porfirio 3 true; shop/known order.cancelled Tinoco 12 true"; strings.Join(got, "; ") != want {
			s.Errorf("the courier got %q\n%s", got, s.command("tickets", "list"))
		}
	})
}

// Whichever messages are lost, repeated or overtaken, and whichever answers are lost, the courier takes each order once,
// takes its versions in their order, and ends with the shop's last word.
func TestHandoversThroughTrouble(t *testing.T) {
	testrun.Slow(t, "runs a shop")
	for seed := range uint64(testrun.Size(1, 6)) {
		inHandingShop(t, rulesFor(courier), func(s *handingShop) {
			dice, weather := rand.New(rand.NewPCG(seed, 1)), rand.New(rand.NewPCG(seed, 2))
			s.answers(func(handed) int { return []int{0, 0, 0, 429, 503, -500}[weather.IntN(6)] })
			const orders, changes = 4, 5
			word := func(at int) string { return fmt.Sprintf(`"street":"Street %d","mugs":"%d"`, at%3, 1+at%2) }
			for range orders * changes {
				at := dice.IntN(changes)
				s.tell(fmt.Sprint(dice.IntN(orders)), at, word(at)+fmt.Sprintf(`,"try":%d`, dice.IntN(2)))
				if dice.IntN(10) == 0 {
					s.stop()
					s.serve()
				}
			}
			for id := range orders {
				s.tell(fmt.Sprint(id), changes, word(changes))
				if id%2 == 0 {
					s.tell(fmt.Sprint(id), changes+1, `"gone":true`)
				}
			}
			time.Sleep(time.Minute)
			s.answers(nil)
			time.Sleep(time.Hour)
			s.stop()
			last := map[string]handed{}
			for _, h := range s.taken {
				if h.Version != last[h.OrderID].Version+1 || (h.Moment == "order.accepted") != (h.Version == 1) {
					s.Errorf("seed %d: after version %d came %s", seed, last[h.OrderID].Version, h.body)
				}
				last[h.OrderID] = h
			}
			for id := range orders {
				if h := last[fmt.Sprint("shop/", id)]; h.Address.Line1 != "Street 2" || h.Lines[0].Quantity != 2 || h.Cancelled != (id%2 == 0) {
					s.Errorf("seed %d: order %d ends as %s", seed, id, h.body)
				}
			}
		})
	}
}

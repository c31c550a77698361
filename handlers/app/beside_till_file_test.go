package app_test

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"comanda/handlers/app"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/doctor"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
)

// soldFile is the closed file of a shop that has sold for a day.
func soldFile(t *testing.T) (file string) {
	inTillShop(t, func(s *tillShop) {
		s.sellADay()
		s.run("doctor").has("a level is the sum of its movements", "a drawer's sums are those of its entries")
		file = s.db
	})
	return file
}

// tillFaults are the doctor's wrong checks on the book and the till, and the rows that the check after a kill misses.
func tillFaults(t *testing.T, address string) (wrong string, lost int64) {
	t.Helper()
	db, err := store.Open(t.Context(), address, db.Options{Readers: 1, Synchronous: "OFF"})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	for _, c := range db.Doctor.CheckBook(t.Context()) {
		if c.Level != doctor.LevelOK {
			wrong += c.Name + ": " + c.Answer + "\n"
		}
	}
	v, err := db.Backups.Verify(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return wrong, v.Lost
}

func TestDoctorExaminesTheTill(t *testing.T) {
	testrun.Slow(t, "a shop with its till")
	whole, err := os.ReadFile(soldFile(t))
	if err != nil {
		t.Fatal(err)
	}
	const unguarded = `DROP TRIGGER till_journal_no_delete; DELETE FROM till_journal WHERE `
	for _, c := range []struct {
		change, finds string
		lost          int64
	}{
		{`SELECT 1`, "", 0},
		{`UPDATE articles SET stock = '-0.501' WHERE sku = 'K'`, "a level is the sum of its movements: 1 row: K", 0},
		{`DELETE FROM articles WHERE sku = 'K'`, "a level is the sum of its movements: 1 row: K", 0},
		{`UPDATE drawers SET sums = replace(sums, '200', '201')`, "a drawer's sums are those of its entries: 1 row: 1 MXN", 0},
		{`INSERT INTO sales_sums VALUES ('people', 1024, 0, 0, 1, 'MXN' || char(9) || 'till' || char(9, 9, 9) || '1')`, "the reports have each sale once: 1 row", 0},
		{`DELETE FROM drawers`, "a drawer is open until its closing: 1 row", 0},
		{unguarded + `kind = 'return' AND n = 2`, "the till's numbers have no gap: 1 row", 0},
		{unguarded + `kind = 'sale' AND n = 8`, "a sale has its order and its money in the book: 1 row", 1},
		{`DELETE FROM events WHERE order_id LIKE 'sale-%-8'; DELETE FROM orders WHERE order_id LIKE 'sale-%-8'`, "a sale has its order and its money in the book: 1 row", 1},
		{`DROP TRIGGER IF EXISTS movements_no_delete; DELETE FROM movements WHERE order_id LIKE 'sale-%-3' AND way = 'card' AND kind = 'payment'`, "a sale has its order and its money in the book: 1 row", 0},
		{`DROP TRIGGER IF EXISTS returns_no_delete; DELETE FROM returns WHERE return_id LIKE '%-R5'`, "a sale has its order and its money in the book: 1 row", 0},
		{`UPDATE outbox SET effect_type = 'part_refund' WHERE aggregate_id LIKE 'sale-%-8'`, "no sale has a refund ticket: 1 row", 0},
	} {
		file := filepath.Join(t.TempDir(), "copy.db")
		if err := os.WriteFile(file, whole, 0o600); err != nil {
			t.Fatal(err)
		}
		storetest.Exec(t, file, c.change)
		if wrong, lost := tillFaults(t, file); !strings.Contains(wrong, c.finds) || (c.finds == "" && wrong != "") || lost != c.lost {
			t.Errorf("%s: %d rows are lost, and the doctor finds:\n%s", c.change, lost, wrong)
		}
	}
}

func TestTillMovesThereAndBack(t *testing.T) {
	pgtest.Long(t)
	file, server, back := soldFile(t), pgtest.URL(t), filepath.Join(t.TempDir(), "back.db")
	command := func(args ...string) string {
		var out strings.Builder
		if code := app.Main(t.Context(), args, app.Env{Stdout: &out, Stderr: io.Discard, Environ: []string{}, NoBallast: true, Machine: "box"}); code != 0 {
			t.Fatalf("%q ends with %d:\n%s", args[0], code, &out)
		}
		return out.String()
	}
	facts := func(db string) (all string) {
		for _, view := range []string{"articles_v", "stock_moves_v", "till_journal_v", "drawers", "till_series"} {
			all += command("sql", "SELECT * FROM "+view+" ORDER BY 1", "--json", "--db", db)
		}
		return all + command("report", "day", "2091-03-04", "--zone", "UTC", "--recount", "--db", db)
	}
	want := facts(file)
	for _, move := range [][2]string{{file, server}, {server, back}} {
		command("move", "--from", move[0], "--to", move[1])
		if got := facts(move[1]); got != want {
			t.Errorf("got\n%s\nwant\n%s", got, want)
		}
		if wrong, lost := tillFaults(t, move[1]); wrong != "" || lost > 0 {
			t.Errorf("%d rows are lost, and the doctor finds:\n%s", lost, wrong)
		}
	}
}

// After a restore, a new sale and a new return have keys that the original never made. They wait for no look-up.
func TestTillAfterARestore(t *testing.T) {
	testrun.Slow(t, "a shop with its till")
	targets := []string{"--inventory-url", "http://warehouse.example/out", "--inventory-insecure-http", "--release-url", "http://warehouse.example/back", "--release-insecure-http",
		"--refund-url", "http://gateway.example/refunds", "--refund-lookup-url", "http://gateway.example/find/{key}", "--refund-insecure-http"}
	inTillShop(t, func(s *tillShop) {
		s.standIn("warehouse.example:80", `{"id":"w_1"}`)
		s.sellCoffee("kept")
		backup, old := filepath.Join(s.dir, "copy.db"), s.series
		s.run("backup " + backup)
		s.sellCoffee("lost")
		s.stop()
		s.run("restore "+backup).has("sales, returns, payments and closings since the backup are lost", "sale-@-2")
		s.serve(targets...)
		s.sellCoffee("new")
		s.book("returns", `{"id":"r","sale":"`+old+`-1","all":true,"restock":true}`)
		if s.series == old {
			t.Error("the restored file prints the old series again")
		}
		s.run("tickets list").has("inventory:sale-@-1:A", "@-R1").lacks("pending", "review")
		s.page("/attention").has("Count and close each drawer", "Count the shelves")
		s.run("doctor")

		s.ask("POST", here+"/webhooks/orders", `{"event_id":"W","order_id":"WEB-1","customer_id":"LUPE","amount":50,"currency":"MXN","line_items":[{"sku":"A","quantity":2}]}`)
		time.Sleep(time.Second)
		s.run("order show WEB-1").lacks("is done")
	}, targets...)
}

func TestTillOutlivesPruningAndForgetting(t *testing.T) {
	testrun.Slow(t, "a shop with its till")
	inTillShop(t, func(s *tillShop) {
		s.sellADay()
		s.run("replay --all").has("0 of 9 orders would be decided otherwise")
		s.run("receipt sale-@-4").has(`till "sale" "@-4"`, `till "return" "@-R3"`, "verdict: inventory taken exactly once").lacks("contradiction", "simulated")
		s.run("report day --recount")
		kept := func() string {
			return s.command("sql", "SELECT * FROM till_journal") + s.command("sql", "SELECT * FROM stock_moves") + s.command("report", "day")
		}
		before := kept()
		s.run("prune --yes --hurry --trust-clock --bodies-days 0 --tickets-days 0").has("orders 9 ", "left open 0")
		s.refuses("forget (walk-in)").has("no customer")
		s.page("/orders?q=anacleta").has("WEB-1")
		s.run("forget LUPE --yes").has("orders 2")
		if after := kept(); after != before {
			t.Errorf("before\n%s\nafter\n%s", before, after)
		}
		s.page("/orders?q=anacleta").lacks("WEB-1")
		s.page("/orders/WEB-1").has("2 × A", "$50.00")
		s.page("/api/till/journal/@-P1").has("200 OK").lacks("LUPE")

		s.book("returns", `{"id":"late","sale":"@-1","all":true,"restock":true}`)
		s.book("returns", `{"id":"forgotten","sale":"@-4","all":true}`)
		s.page("/api/articles/K").has(`"stock":"0"`)
		s.page("/orders/sale-@-1").has("Returned: $62.90")
		s.run("doctor")
		s.stop()
		for _, personal := range []string{"LUPE", "Lupe", "nacleta"} {
			if strings.Contains(storetest.Contents(s, s.db), personal) {
				t.Errorf("the file still holds %q", personal)
			}
		}
	})
}

func TestNoDoorRefundsASale(t *testing.T) {
	gateway := []string{"--refund-url", "http://gateway.example/refunds", "--refund-insecure-http"}
	testrun.Slow(t, "a shop with its till")
	inTillShop(t, func(s *tillShop) {
		s.standIn("gateway.example:80", `{"id":"re_1"}`)
		s.sellCoffee("1")
		const atTill = "its money goes back at the till"
		s.refuses("order refund sale-@-1 5 --id r --yes").has(atTill)
		s.refuses("order cancel sale-@-1 --id c --yes").has(atTill)
		s.refuses("order decide sale-@-1 refund --yes")
		s.send("POST", "/api/orders/sale-@-1/refunds", `{"id":"r","amount":"5"}`).has("409", atTill)
		s.send("POST", "/api/orders/sale-@-1/acts", `{"id":"c","do":"cancel"}`).has("409", atTill)
		s.send("POST", "/api/tickets", `{"aggregate_id":"sale-@-1","effect_type":"issue_refund","payload":{"amount":5,"currency":"MXN"},"idempotency_key":"refund:sale-@-1"}`).has("409", atTill)
		s.page("/refund?order=sale-@-1").has("/till/return?sale=@-1")
		s.page("/money?order=sale-@-1&do=cancel").has("/till/return?sale=@-1")
		s.send("POST", "/refund", "order=sale-@-1&id=r&confirmed=5").has("422", atTill)
		s.send("POST", "/money", "order=sale-@-1&id=c&do=cancel&confirmed=20.00").has(atTill)

		const insert = `INSERT INTO outbox (aggregate_id, effect_type, payload, idempotency_key, seq) VALUES ('sale-@-1', 'issue_refund', '{"amount":5,"currency":"MXN"}', 'by hand', `
		if _, err := storetest.Client(s, s.db).Exec(s.fill(insert + `0)`)); err == nil || !strings.Contains(err.Error(), atTill) {
			t.Errorf("another client's ticket: %v", err)
		}
		s.exec(s.fill(insert + `1)`)) // with a number of its own it passes the trigger
		time.Sleep(time.Minute)
		s.run("tickets list --status review").has("by hand")
		if sent := s.requests(); sent != "" {
			t.Errorf("sent: %s", sent)
		}

		order := func(event, id string) string {
			return `{"event_id":"` + event + `","order_id":"` + id + `","customer_id":"C","amount":5,"currency":"MXN","line_items":[{"sku":"A","quantity":1}]}`
		}
		for _, ids := range [][2]string{{"E", "sale-@-1"}, {"E", "sale-@-2"}, {"sale-@-2", "O"}} {
			s.send("POST", "/webhooks/orders", order(ids[0], ids[1])).has("422", "comanda's own till")
		}
		s.sellCoffee("2")
		s.stop()
		s.write("shop.toml", "[[source]]\nname = \"till\"\npreset = \"comanda\"\nsecret-file = \"till.token\"\ncredit = false\n")
		s.write("till.token", tillsToken)
		s.serve(gateway...)
		s.send("POST", "/webhooks/till/orders", order("sale-@-1", "sale-@-1")).has("200 OK")
		s.page("/orders/till%2Fsale-@-1").has("200 OK").lacks("/till/paper")
	}, gateway...)
}

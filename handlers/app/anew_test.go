package app_test

import (
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

var asAna = "restore&yours=" + url.QueryEscape(theirPhrase)

// beginAnew loses the file of a running box.
func (o *owner) beginAnew(flags ...string) {
	o.Helper()
	time.Sleep(time.Minute) // the guards follow the last commit
	o.lose("shop.db", true, flags...)
	if strings.Contains(o.get("/restore").text, "at /code") {
		o.giveCode()
	}
	o.post("/restore/act", newOwner).has("begins anew")
}

func (o *owner) orderOf(customer, id string) {
	o.Helper()
	o.ask("POST", here+"/webhooks/orders", `{"event_id":"`+id+`","order_id":"`+id+`","customer_id":"`+customer+`","amount":5,"currency":"MXN",
		"line_items":[{"sku":"A","quantity":1}]}`)
	time.Sleep(2 * time.Second)
}

func (o *owner) wantRefunds(n int64, when string) {
	o.Helper()
	if sent := o.refunds.Swap(0); sent != n {
		o.Errorf("%s: %d refunds were sent, want %d; the tickets are %s", when, sent, n, o.rows(`SELECT idempotency_key, status, detail FROM outbox`))
	}
}

func TestBeginningAnewIsNotFinal(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := newBox().atTheBox()
		o.write("shop.toml", "managed = true\n")
		o.serve("--shop", "centro")
		o.ask("PUT", here+"/api/articles/A", `{"name":"Café","price":"20.00","currency":"MXN"}`)
		o.ask("POST", here+"/api/till/customers", `{"name":"Luz","limit":"1000","debt":"900"}`)
		o.sellCoffee("before")
		lostSeries := o.series
		o.addUser("ana", "her password of last year")
		o.addUser("eva", theirPhrase)
		o.addUser("luis", theirPhrase)
		for _, name := range []string{"leaked", "office"} {
			o.command("token", "add", name, "--role", "operate")
		}
		saved := o.backUp()
		o.beginAnew()

		o.addUser("luis", theirPhrase)
		o.command("passwd", "luis", "--remove")
		o.command("token", "add", "leaked", "--role", "operate")
		o.command("token", "revoke", "leaked")
		password := o.rows(`SELECT password FROM accounts WHERE name = 'ana'`)
		o.ask("PUT", here+"/api/articles/A", `{"name":"Té <b>verde</b>","price":"12.50","currency":"MXN"}`)
		o.ask("POST", here+"/api/till/customers", `{"name":"Rosa","limit":"300","debt":"70"}`)
		o.book("sales", `{"id":"1","customer_id":"Rosa","line_items":[{"sku":"A","quantity":"3"}],"payments":[{"way":"account"}]}`)
		o.book("returns", `{"id":"2","sale":"@-1","line_items":[{"sku":"A","quantity":"1"}]}`)
		o.book("payments", `{"id":"3","customer_id":"Rosa","amount":"41"}`)

		// A stranger can give a shop that name, and copy a backup for a key of their own.
		namesake := newBox()
		namesake.remove("shop.db")
		namesake.serve("--shop", "centro")
		namesake.stop()
		theirs := namesake.backUp()
		namesake.write("shop.db", saved.plain)
		for _, forged := range []backups{theirs, {whole: theirs.plain}, namesake.backUp()} {
			opened := o.upload(forged.whole, saved.key+forged.key).has("another shop", "is not replaced")
			o.act(opened, asAna).lacks("The shop is back")
		}

		opened := o.upload(saved.whole, saved.key).has("ran on this box earlier", "You get them as a list").lacks("another shop")
		o.act(opened, asAna).has("The shop is back", "logged in as ana", "/restore/interim", "restored-access", "eva", "office")
		o.page("/api/customers/Luz/account").has("900.00")
		o.wantRows(`SELECT name, password = '`+password+`' FROM accounts ORDER BY name`, "ana 1; eva 0")
		o.wantRows(`SELECT name FROM tokens`, "office")
		o.wantRows(`SELECT series FROM till_series WHERE epoch < 0`, o.series)

		for _, when := range []string{"after a restart", "after a second restore"} {
			o.stop()
			o.serve()
			o.get("/backups").has("/restore/interim")
			list := o.get("/restore/interim").has("200 OK", "Article A", "12.50", "Rosa", "300.00", "70.00", "Sale "+o.series+"-1", "3 × Té <b>verde</b>", "37.50",
				"On account", "Return "+o.series+"-R1", "Payment of debt "+o.series+"-P1", "41.00").lacks("Luz", lostSeries, "not complete")
			if strings.Contains(list.text, "<b>verde") || strings.Count(list.text, "Payment of debt") != 1 {
				t.Errorf("%s the list is %s", when, list.text)
			}
			o.act(o.upload(saved.whole, saved.key), asAna).has("The shop is back")
		}
		if err := os.Remove(o.db + ".before-restore-1"); err != nil {
			t.Fatal(err)
		}
		o.get("/restore/interim").has("no longer beside")
	})
}

// refundingShop owes the refund of ORD-2 in its backup. Its customer RICH has credit, and a limit of 0 in the interim shop.
func (o *owner) refundingShop() backups {
	o.trade()
	o.command("credit", "set", "RICH", "1000", "MXN")
	saved := o.backUp()
	o.serve("--no-relay")
	o.beginAnew()
	o.get("/attention").has("comanda paused it").lacks("find out why")
	o.command("credit", "set", "C", "0", "MXN")
	o.command("credit", "set", "RICH", "0", "MXN")
	o.command("targets", "resume", "refund")
	o.refunds.Store(0)
	return saved
}

// restoreByCommand leaves the server running.
func (o *owner) restoreByCommand(saved backups, flags ...string) shown {
	o.Helper()
	o.stop()
	said := o.command("restore", o.write("b.tar.age", saved.whole), "--key-file", o.write("key", saved.key), "--adopt")
	o.serve(flags...)
	return shown{o.tillShop, "restore", said}
}

func (o *owner) hasSoundRows() {
	o.Helper()
	for _, fault := range o.doctorsFaults() {
		if !strings.HasPrefix(fault, "pragma synchronous") { // the rig switches that off
			o.Error(fault)
		}
	}
}

func TestRefundsOfAnInterimShopStayClosed(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := newBox().atTheBox()
		saved := o.refundingShop()
		customers := map[string]string{"ORD-2": "C", "SENT": "C", "HAS-CREDIT": "RICH"}
		for id, customer := range customers {
			o.orderOf(customer, id)
		}
		o.wantRefunds(3, "meanwhile")
		o.command("targets", "pause", "refund", "--reason", "a test")
		for _, id := range []string{"GIVEN-UP", "BY-HAND", "OWED"} {
			o.orderOf("C", id)
		}
		ticket := func(id string) string { return o.rows(`SELECT id FROM outbox WHERE aggregate_id = '` + id + `'`) }
		o.command("tickets", "discard", ticket("GIVEN-UP"), "--reason", "a test", "--yes")
		o.command("order", "paid-back", "BY-HAND", "refund:BY-HAND", "--way", "cash", "--id", "T", "--yes")

		o.restoreByCommand(saved, "--inventory-url", "http://127.0.0.1:9000/stock").has("begun anew meanwhile", "5 refunds")
		o.get("/restore/interim").has("Refused order SENT", "Paid: SENT", "Closed: GIVEN-UP", "Not paid: OWED")
		o.hasSoundRows()
		for _, id := range []string{"ORD-2", "GIVEN-UP", "BY-HAND", "OWED"} {
			o.orderOf("C", id)
		}
		time.Sleep(time.Minute)
		o.command("restore", "--caught-up", "--yes")
		for _, id := range []string{"SENT", "HAS-CREDIT"} { // so late that nothing else holds them
			o.orderOf(customers[id], id)
		}
		time.Sleep(time.Minute)
		o.wantRefunds(1, "after the restore")
		o.wantRows(`SELECT aggregate_id, status FROM outbox WHERE aggregate_id <> 'ORD-1' ORDER BY 1`,
			"BY-HAND done; GIVEN-UP discarded; HAS-CREDIT dead; ORD-2 done; OWED done; SENT done")
		o.wantRows(`SELECT order_id FROM ledger WHERE how = 'remote' ORDER BY 1`, "ORD-1; OWED")
		o.hasSoundRows()
	})
}

// No lookup under the older shop's keys finds the requests that an interim shop has sent.
func TestNoRefundFollowsAnUnknownOneOfAnInterimShop(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		for _, accident := range []string{"no outcome", "lost", "lost and begun anew"} {
			o := newBox().atTheBox()
			saved := o.refundingShop()
			o.orderOf("C", "SENT")
			o.wantRefunds(1, accident)
			switch accident {
			case "no outcome":
				o.stop()
				o.exec(`DELETE FROM ledger; UPDATE outbox SET status = 'review', processed_at = NULL`)
			case "lost":
				o.lose("shop.db", true)
			default:
				o.beginAnew()
			}
			o.restoreByCommand(saved)
			o.orderOf("C", "SENT")
			time.Sleep(time.Minute)
			o.command("restore", "--caught-up", "--yes")
			time.Sleep(time.Minute)
			o.wantRefunds(0, accident)
			o.wantRows(`SELECT status FROM outbox WHERE aggregate_id = 'SENT'`, "review")
		}
	})
}

func TestAnInterimShopsBackupsPushNoOlderOneOut(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o, dir := newBox().atTheBox(), t.TempDir()
		flags := []string{"--backup-dir", dir, "--backup-every", "1m", "--backup-keep", "2"}
		o.write("shop.toml", "managed = true\n")
		o.addUser("ana", theirPhrase)
		o.serve(append(flags, "--shop", "centro")...)
		proposed := regexp.MustCompile(`value="([^"]*)" checked`)
		for range 2 {
			o.beginAnew(flags...)
			older, _ := filepath.Glob(dir + "/shop_centro_*.db")
			time.Sleep(5*time.Minute + 30*time.Second) // between two backups, so that none is deleted while the page lists them
			if now, _ := filepath.Glob(dir + "/shop_centro_*.db"); len(now) == 0 || len(now) != len(older) {
				t.Fatalf("of %q, %q are left", older, now)
			}
			page := o.get("/restore").has("This box began anew once", "of the shop that was begun anew")
			if path := proposed.FindStringSubmatch(page.text)[1]; !strings.Contains(path, "shop_centro_") {
				t.Errorf("the page proposes %s", path)
			}
		}
		o.lose("shop.db", true, flags...)
		page := o.get("/restore").has("This box began anew once")
		o.pick(proposed.FindStringSubmatch(page.text)[1], "").has("has nothing of the shop before that")
		older, _ := filepath.Glob(dir + "/shop_centro_*.db")
		o.act(o.pick(older[0], "").has("ran on this box earlier").lacks("another shop"), "restore").has("The shop is back")
	})
}

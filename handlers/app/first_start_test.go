package app_test

import (
	"errors"
	"os"
	"testing"
	"time"

	"comanda/store"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
)

// connectGateway starts the box again with a real gateway, and gives the relay time.
func (o *owner) connectGateway() {
	o.stop()
	o.write("token", "sk_old")
	o.write("shop.toml", oldSettings)
	o.serve()
	time.Sleep(time.Minute)
}

func TestShopIsSetUpAfterATrialOrder(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := newBox().atTheBox()
		o.serve()
		o.get("/welcome/account").lacks("trial orders")
		o.order(here, "TRIAL")
		time.Sleep(time.Second)
		o.get("/").has(`href="/welcome"`, "5.00")
		o.get("/welcome").has("Only trial orders", "Sell at this counter")
		o.get("/welcome/account").has("count in the figures of their day", "must sign")
		o.post("/welcome/account", ownerForm).has("at /article", `value="COP"`)
		o.get("/").lacks(`href="/welcome"`)
		o.offer("/webhooks/orders", "UNSIGNED").has("401")
		o.connectGateway()
		o.get("/orders").has("TRIAL", "simulated")
		if n := o.refunds.Load(); n != 0 {
			t.Errorf("%d real refunds", n)
		}
	})
}

func TestSetUpWaitsForATrialsRefund(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := newBox().atTheBox()
		o.serve("--no-relay")
		o.order(here, "TRIAL")
		o.post("/welcome/account", ownerForm).has("409", "unfinished ticket")
		o.stop()
		o.serve()
		o.post("/welcome/account", ownerForm).has("at /article")
	})
}

// The server has not started anew, as in the moment after the set-up, or when another process has made it.
func TestUnsignedOrdersEndWithTheCommitOfTheSetUp(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := newBox().atTheBox()
		o.serve()
		o.order(here, "TRIAL")
		time.Sleep(time.Second)
		o.stop()
		o.serve("--no-relay")
		other, err := store.Open(o.Context(), o.db, db.Options{MustExist: true})
		if err != nil {
			o.Fatal(err)
		}
		err = other.Update(o.Context(), func(tx *outbox.Tx) error { return shop.In(tx).BeginSetUp("counter", "MXN", "test") })
		if err := errors.Join(err, other.Close()); err != nil {
			o.Fatal(err)
		}
		o.offer("/webhooks/orders", "LATE").has("401", "this shop is set up")
		o.offer("/webhooks/orders", "TRIAL").has("401")
		o.connectGateway()
		if n := o.refunds.Load(); n != 0 {
			o.Errorf("%d real refunds", n)
		}
	})
}

func TestOnlyTheCodeSetsUpOverTrialsFromAPhone(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := newBox().withAPhone()
		o.serve()
		o.order(here, "TRIAL")
		o.stop()
		o.serve("--setup-addr", onNetwork)
		o.post("/welcome/account", ownerForm).has("at /code")
		o.giveCode().has(`href="/welcome"`)
		o.post("/welcome/account", ownerForm).has("at /article")
	})
}

func TestBackupComesBackOverTrialsFromTheWelcomePage(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		saved := newBox().trade()
		o := newBox().atTheBox()
		o.serve()
		o.order(here, "TRIAL")
		o.get("/welcome").has("at /welcome", `href="/restore"`)
		o.act(o.upload(saved.whole, saved.key), "restore").has("The shop is back")
		o.get("/orders").has("ORD-1").lacks("TRIAL")
		o.get("/welcome").has("at / ")
	})
}

const coffee = `{"name":"Café","price":"20.00","currency":"MXN"}`

func TestShopWithoutSettingsHasARecoveryPage(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		for name, build := range map[string]func(*owner){
			"by hand":        func(o *owner) { o.ask("PUT", here+"/api/articles/A", coffee) },
			"without a zone": func(o *owner) { o.post("/welcome/account", "zone=&"+ownerForm) },
		} {
			o := newBox().atTheBox()
			o.serve()
			build(o)
			o.stop()
			saved := o.backUp()
			if o.settingsFile() != "" {
				t.Fatalf("%s: it has settings", name)
			}
			o.spoil("sqlite_schema")
			o.serve()
			o.get("/").has("file is damaged", "Begin anew")
			o.act(o.upload(saved.whole, saved.key), "restore&"+ownerForm).has("The shop is back")
		}
	})
}

func TestTillThatWasBuiltSinceTheStartHasARecoveryPage(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := newBox().atTheBox()
		o.spoil("drawers")
		o.serve()
		o.ask("PUT", here+"/api/articles/A", coffee)
		time.Sleep(2 * time.Second)
		o.page("/api/till")
		o.page("/")
		time.Sleep(time.Minute)
		o.get("/").has("file is damaged", "Begin anew")
	})
}

func TestTrialTillIsForgottenWithAllItsFiles(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		for removed, page := range map[string]string{"shop.db": "Begin anew", "shop.db*": "Sell at this counter"} {
			o := newBox().atTheBox()
			o.env.NoBallast = false
			o.serve()
			o.ask("PUT", here+"/api/articles/A", coffee)
			time.Sleep(2 * time.Second)
			o.stop()
			o.remove(removed)
			o.serve()
			o.get("/").has(page)
		}
	})
}

// Beside the lock file of a crash a new database would call itself damaged, so the recovery page must stay.
func TestLockOfACrashKeepsATillsRecoveryPage(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := newBox().atTheBox()
		o.serve()
		o.ask("PUT", here+"/api/articles/A", coffee)
		time.Sleep(2 * time.Second)
		o.stop()
		o.remove("shop.db*")
		o.write("shop.db.relay-1.lock", "")
		o.serve()
		o.get("/").has("Begin anew")
	})
}

func TestStartPutsBackWhatAKilledRestoreHasSetAside(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := newBox().atTheBox()
		o.serve()
		o.ask("PUT", here+"/api/articles/A", coffee)
		o.stop()
		for _, start := range []func(){func() { o.run("credit set C 5.00 MXN") }, func() { o.serve() }} {
			o.write("shop.db.swapping", `{"kept":".before-restore-1"}`)
			if err := os.Rename(o.db, o.db+".before-restore-1"); err != nil {
				o.Fatal(err)
			}
			start()
			if _, err := os.Stat(o.db + ".before-restore-1"); err == nil {
				o.Fatal("the file was not put back")
			}
		}
		o.get("/articles").has("Café")
	})
}

func TestPracticeFileGetsNoRecoveryPage(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := newBox().atTheBox()
		o.addUser("ana", theirPhrase)
		o.serve()
		o.order(here, "TRIAL")
		o.stop()
		if _, err := os.Stat(o.dir + "/shop.toml.guards.json"); err == nil {
			t.Error("it has guards")
		}
		o.spoil("sqlite_schema")
		o.refuses("serve").has("is not a SQLite file")
	})
}

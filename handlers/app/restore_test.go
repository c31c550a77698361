package app_test

import (
	"io"
	"net/url"
	"os"
	"regexp"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"comanda/handlers/ops/whole"
	"comanda/store"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/lab/storetest"
)

func TestRestoreThroughToCaughtUp(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		saved, o := newBox().trade(), newBox().atTheBox()
		o.serve()
		o.order(here, "ORD-2") // a trial with the id of a real order
		o.post("/restore", "").has("400")
		o.upload(saved.whole, "").has("needs its recovery key", "&lt;b&gt;monday")
		other, _, _ := whole.NewKey()
		kept := o.upload(saved.whole, other).has("does not open this backup")
		opened := o.pick(kept.value("backup"), saved.key).has("centro", "Orders 2", "Included, with their API keys", "only trials")
		o.get("/orders").lacks("ORD-1")

		o.act(opened, "restore").has("at /attention", "The shop is back, with 2 orders", "shop.db.before-restore-1", "A backup was restored")
		o.order(here, "ORD-3")
		time.Sleep(time.Minute)
		o.get("/").has("Refunds that wait: 2", "10.00").lacks("may have forgotten", "all is well")
		if n := o.refunds.Load(); n != 0 {
			o.Errorf("%d refunds went out unasked", n)
		}
		o.post("/restore/caught-up", "seen="+o.get("/attention").value("seen")).has("has caught up").lacks("may have forgotten")
		time.Sleep(time.Minute)
		if o.refunds.Load() != 2 {
			o.Errorf("%d refunds went out with the old token, want 2", o.refunds.Load())
		}
		o.isTidy()
	})
}

func TestBadBackupsSayWhatToDo(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		saved, o := newBox().trade(), newBox().atTheBox()
		o.serve()
		o.order(here, "TRIAL")
		const versionAt, applicationAt = 60, 68 // in SQLite's header
		with := func(at int) string { return saved.plain[:at] + "\x00\x00\x7f\x00" + saved.plain[at+4:] }
		for _, c := range [][2]string{
			{saved.whole[:len(saved.whole)-1], "cut short"}, {saved.whole[:30], "cut short"}, {saved.plain[:len(saved.plain)/2], "cut short"},
			{with(versionAt), "A newer comanda"}, {with(applicationAt), "is no backup"}, {saved.key, "is no backup"},
		} {
			o.upload(c[0], saved.key).has(c[1]).lacks("What this backup holds")
			o.isTidy()
		}
		o.pick(o.db, "").has("no longer there")
		o.pick(o.write("elsewhere.txt", saved.plain), "").has("no longer there")
		kind, body := backupForm(saved.whole, "", saved.key)
		o.do("POST", "/restore", kind, io.LimitReader(body, 9000)).has("broken off")

		var events int // where that table begins
		copied := storetest.Client(o, o.write("copy", saved.plain))
		_ = copied.QueryRow(`SELECT (rootpage - 1) * page_size FROM sqlite_schema, pragma_page_size WHERE name = 'events'`).Scan(&events)
		_ = copied.Close()
		damaged := saved.plain[:events] + "xxxxxxxx" + saved.plain[events+8:]
		o.act(o.upload(damaged, ""), "restore").has("at /restore", "was not restored")
		o.get("/orders").has("TRIAL")
		time.Sleep(time.Hour + time.Minute)
		o.isTidy()

		o.stop()
		o.serve("--shop", "norte") // the start after the restore refuses this name
		o.act(o.upload(saved.whole, saved.key), "restore").has("was not restored", "leave --shop out")
		o.get("/orders").has("TRIAL")
		if o.settingsFile() != "" {
			o.Errorf("the backup's settings stay: %s", o.settingsFile())
		}

		o.stop()
		o.env.Disk.Space = func(string) (db.Space, error) { return db.Space{Total: 1 << 30, Free: 1<<20 + 1}, nil }
		o.serve()
		o.upload(saved.whole, saved.key).has("too little room")
	})
}

// trickle sends 32 kB in half a minute.
type trickle struct{ io.Reader }

func (t trickle) Read(p []byte) (int, error) {
	time.Sleep(30 * time.Second)
	return t.Reader.Read(p[:min(len(p), 32<<10)])
}

func TestSlowUploadIsNotCut(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		saved, b := newBox().trade(), newBox()
		b.serve()
		kind, body := backupForm(saved.whole, "", saved.key)
		began, first := time.Now(), make(chan shown)
		go func() { first <- b.atTheBox().do("POST", "/restore", kind, iotest.DataErrReader(trickle{body})) }()
		time.Sleep(3 * time.Minute)
		b.atTheBox().upload(saved.plain, "").has("Another person")
		(<-first).has("What this backup holds")
		if time.Since(began) < 5*time.Minute {
			b.Errorf("the upload took only %s", time.Since(began))
		}
	})
}

func TestTwoOwnersRestore(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		saved, b := newBox().trade(), newBox()
		b.serve()
		ana, eva := b.atTheBox(), b.atTheBox()
		anas, evas := ana.upload(saved.plain, ""), eva.upload(saved.whole, saved.key)
		ana.act(anas, "restore").has("Nothing was done")
		ana.get("/orders").lacks("ORD-1")
		eva.act(evas, "restore").has("The shop is back")
		ana.act(evas, "restore").has("Nothing was done")
	})
}

func TestRestoreInARunningShop(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		foreign, o := newBox().trade(), newBox().atTheBox()
		o.serve("--shop", "norte")
		o.ask("PUT", here+"/api/articles/A", `{"name":"Café","price":"20.00","currency":"MXN"}`)
		before := o.upload(foreign.whole, foreign.key).has("of another shop", "norte", "bring the shop back").lacks("Only look")
		o.act(before, "look").has("Nothing was done")
		o.sellCoffee("1")
		o.act(before, "restore").has("has orders, sales or debts of its own").lacks("bring the shop back")
		o.act(before, "discard")

		o.command("backup", o.dir+"/monday.db")
		o.sellCoffee("2")
		o.addUser("ana", theirPhrase)
		opened := o.pick(o.get("/restore").value("backup"), "").has("goes back", "1 lost sale", "Password of ana")
		o.act(opened, "restore&yours=wrong").has("not your current password")
		token := strings.Fields(o.command("token", "add", "p", "--role", "operate"))
		if answer := o.sendAs(token, "/restore/act"); answer != 403 {
			o.Errorf("a token gets %d", answer)
		}
		o.act(opened, "restore&yours="+url.QueryEscape(theirPhrase)).has("with 1 order", "1 order that the backup lacks", "logged in as ana")
		o.stop()

		to := backup.RestoreRequest{From: o.write("foreign.db", foreign.plain), To: o.db, OverTrials: true}
		if _, err := store.Restore(o.Context(), to, o.env.Disk); err == nil {
			o.Error("the store takes a sale for a trial")
		}
	})
}

func TestConfirmationCountsTheDifferences(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := newBox().atTheBox()
		o.serve("--shop", "norte")
		o.command("backup", o.dir+"/monday.db")
		open := func() shown { return o.pick(o.get("/restore").value("backup"), "") }
		o.act(open().has("bring the shop back").lacks("knows better", "compared"), "discard")

		storetest.Exec(o, o.db, `INSERT INTO comanda_differences VALUES (1, 'pay:7', 'run', '', '{"workflow":"pay","state":"cancelled"}', 1)`)
		o.act(open().has("knows better than the backup: 1 run."), "restore").has("knew better, as listed below: 1 run.", "Run pay:7 (pay) was cancelled.")
	})
}

func TestVisitorIsNotLockedOut(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		old := newBox()
		withoutUser := old.trade()
		old.addUser("ana", theirPhrase)
		withUser, phrase := old.backUp(), url.QueryEscape(theirPhrase)

		o := newBox().withAPhone()
		o.serve("--setup-addr", onNetwork)
		stranger := o.box.withAPhone()
		o.giveCode()
		stranger.giveCode()
		o.act(o.upload(withUser.whole, withUser.key).lacks("Choose a name"), "restore").has("at /attention", "logged in as ana")
		stranger.get("/").has("at /login")

		o = newBox().withAPhone()
		o.serve("--setup-addr", onNetwork)
		o.giveCode()
		opened := o.upload(withoutUser.whole, withoutUser.key).has("Choose a name")
		o.act(opened, "restore").has("at /restore", "Nothing was changed")
		o.act(opened, "restore&name=eva&password="+phrase+"&again="+phrase).has("at /attention", "logged in as eva")
		o.stop()
		o.serve("--addr", onNetwork, "--host", "192.0.2.1")
		o.act(o.upload(withUser.plain, ""), "restore&yours="+phrase).has("at /attention", "logged in as eva")
	})
}

// everySender are settings with an alert, and a shop that is read by its list.
const everySender = `[alert]
url = "http://127.0.0.1:9000/alerts"
[[source]]
name = "shop"
preset = "shopify@1"
url = "http://127.0.0.1:9000"
token-file = "token"
credit = false
`

func TestHeldFileDoesNothing(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		old, o := newBox(), newBox().atTheBox()
		old.trade()
		old.write("shop.toml", oldSettings+everySender)
		saved, stick := old.backUp(), o.TempDir()
		shown{o.tillShop, "restore", o.command("restore", o.write("b.tar.age", saved.whole), "--key-file", o.write("key", saved.key))}.has("until you confirm")
		idle := func(while string) {
			time.Sleep(2 * time.Minute)
			if made, _ := os.ReadDir(stick); o.dials.Load() > 0 || len(made) > 0 {
				o.Fatalf("%s: %d connections, and the backups %v", while, o.dials.Load(), made)
			}
		}
		o.serve("--backup-dir", stick)
		idle("the first start")
		o.stop()
		stop := o.start("relay")
		idle("a relay")
		stop()

		o.serve("--backup-dir", stick)
		o.offer("/webhooks/orders", "ORD-3").has("503", `"reason":"restore"`)
		o.send("POST", "/api/till/sales", "{}").has("503")
		o.post("/backup", "").has("503", "a restore is not finished")
		o.post("/settings/test", "target=refund").has("503")
		gap := regexp.MustCompile(`\d+\.\d+`).FindString(o.command("sql", "SELECT id || '.' || began_at AS gap FROM epochs ORDER BY id DESC LIMIT 1"))
		o.post("/restore/caught-up", "seen="+gap).has("409")
		o.get("/").has("until you confirm that the old box is off").lacks("--adopt", "paused")
		o.get("/orders").has("ORD-1", "until you confirm")
		idle("the second start")

		o.post("/restore/adopt", "").has("now runs on this box", "A backup was restored")
		o.stop()
		o.serve("--backup-dir", stick)
		time.Sleep(time.Minute)
		if made, _ := os.ReadDir(stick); o.dials.Load() == 0 || len(made) == 0 {
			o.Errorf("after the confirmation: %d connections, and the backups %v", o.dials.Load(), made)
		}
		o.offer("/webhooks/orders", "ORD-3").has("200")
	})
}

func TestOnlyLook(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		old, o := newBox(), newBox().withAPhone()
		old.trade()
		old.addUser("ana", theirPhrase)
		saved := old.backUp()
		o.serve("--setup-addr", onNetwork, "--alert-url", "http://127.0.0.1:9000/alerts")
		o.giveCode()
		opened := o.upload(saved.whole, saved.key)
		o.act(opened, "look").has("only looking")
		o.get("/orders").has("ORD-1", "only looking")
		o.post("/webhooks/orders", "").has("503")
		o.post("/restore/adopt", "").has("only looking")
		o.box.withAPhone().post("/login", "name=ana&password="+url.QueryEscape(theirPhrase)).has("at /code")
		time.Sleep(2 * time.Minute)
		if o.dials.Load() > 0 || o.settingsFile() != "" {
			o.Errorf("%d connections, with the settings %q", o.dials.Load(), o.settingsFile())
		}
		o.post("/restore/act", "do=leave").has("nothing was replaced", "What this backup holds")
		o.get("/orders").lacks("ORD-1")

		o.act(opened, "look")
		o.act(opened, "restore").has("The shop is back").lacks("only looking")
		o.isTidy()
	})
}

func TestABackupIsShownInItsShopsZone(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		old, o := newBox(), newBox().atTheBox()
		old.trade()
		old.write("shop.toml", "zone = \"Asia/Kathmandu\"\n"+oldSettings)
		zone, _ := time.LoadLocation("Asia/Kathmandu")
		saved, madeAt := old.backUp(), time.Now().In(zone).Format("15:04")
		o.serve()
		o.act(o.upload(saved.whole, saved.key).has(madeAt), "look")
		o.get("/day").has("+05:45")
		time.Sleep(time.Minute)
		o.get("/attention").lacks("no customer has a credit limit") // of the settings that looking leaves out
		o.post("/restore/act", "do=leave")
		o.get("/day").lacks("+05:45")
	})
}

func TestTheEmptyFileOfANewBoxIsNoBackup(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		saved, o := newBox().trade(), newBox().atTheBox()
		o.serve()
		o.act(o.upload(saved.whole, saved.key), "restore").has("shop.db.before-restore-1")
		o.get("/restore").lacks("before-restore-1")
		o.act(o.upload(saved.whole, saved.key), "restore")
		o.get("/restore").has("shop.db.before-restore-2")
	})
}

func TestRestoredWithoutSettings(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		old, o := newBox(), newBox().atTheBox()
		saved := old.trade()
		old.write("shop.toml", "# no settings\n")
		if code, out := old.try("serve"); code != 2 {
			o.Errorf("a file that was not restored starts without its gateway: %d %s", code, out)
		}
		o.serve()
		o.act(o.upload(saved.plain, "").has("Not included"), "restore").has("The shop is back", "Connect again")
		o.post("/restore/caught-up", "seen="+o.get("/attention").value("seen")).has("has caught up")
		o.stop()
		o.serve()
		o.order(here, "ORD-3")
		time.Sleep(time.Minute)
		o.get("/").has("no settings for the gateway", "127.0.0.1:9000", "/settings/edit?kind=refund&amp;name=refund").lacks("--refund-url")
		o.get("/settings").has("its tickets wait")
		shown{o.tillShop, "ledger", o.command("sql", "SELECT 'n=' || count(*) FROM ledger")}.has("n=1")

		o.save(editGateway, "url=http://127.0.0.1:9000/refunds&token=sk_old").has("303")
		time.Sleep(time.Minute)
		if o.refunds.Load() == 0 {
			o.Errorf("no refund goes out:\n%s", o.log.String())
		}
		o.get("/").lacks("no settings for")
		o.stop()
		o.write("shop.toml", "# no settings\n")
		if code, out := o.try("serve"); code != 2 {
			o.Errorf("with its settings complete, it starts without them again: %d %s", code, out)
		}
	})
}

func TestForgetNamesWhatBackupsAndRestoresKeep(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o, stick := newBox().atTheBox(), t.TempDir()
		saved := o.trade()
		o.serve()
		o.act(o.upload(saved.whole, saved.key), "restore").has("The shop is back")
		o.post("/backups/stick", "folder="+url.QueryEscape(stick))
		o.post("/backups/download", "")
		o.upload(saved.whole, saved.key)
		o.command("credit", "set", "EVA", "5", "MXN")
		o.run("forget EVA --yes").has(stick+"/comanda-backups", "1 download from", "shop.db.before-restore-1", o.dir+"/.comanda-partial-")
	})
}

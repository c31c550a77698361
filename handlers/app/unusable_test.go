package app_test

import (
	"bytes"
	"errors"
	"io"
	"mime/multipart"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"comanda/store"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/lab/storetest"
	"comanda/store/outbox"
	"comanda/store/shop"
)

var newOwner = "do=anew&sure=yes&" + ownerForm

// spoil zeroes the page of the box's database in which a table begins. That of sqlite_schema is the first.
func (b *box) spoil(table string) {
	b.Helper()
	page, size := int64(1), int64(4096)
	if table != "sqlite_schema" {
		db := storetest.Client(b, b.db)
		err := db.QueryRow(`SELECT rootpage, page_size FROM sqlite_schema, pragma_page_size WHERE name = ?`, table).Scan(&page, &size)
		_ = db.Close()
		if err != nil {
			b.Fatal(err)
		}
	}
	text := []byte(readFile(b.T, b.db))
	clear(text[(page-1)*size : page*size])
	b.write("shop.db", string(text))
}

func (b *box) remove(pattern string) {
	files, _ := filepath.Glob(filepath.Join(b.dir, pattern))
	for _, file := range files {
		_ = os.Remove(file)
	}
}

// giveKey sends the form of /code with a key's file.
func (o *owner) giveKey(key string) shown {
	o.Helper()
	kind, body := backupForm("", "", key)
	return o.do("POST", "/code", kind, body)
}

// setUp is a shop that was set up on its welcome page, and has got its gateway afterwards.
func (o *owner) setUp() {
	o.Helper()
	o.serve()
	o.post("/welcome/account", ownerForm)
	o.stop()
	o.write("token", "sk_old")
	o.write("shop.toml", oldSettings)
	o.serve()
}

func TestSpoiltFileIsToldAndAlerted(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := newBox().atTheBox()
		saved := o.trade()
		o.standIn("127.0.0.1:9001", "{}")
		o.spoil("letterhead")
		remains := readFile(t, o.db)
		o.serve("--alert-url", "http://127.0.0.1:9001/alerts")
		time.Sleep(time.Minute)
		o.get("/").has("file is damaged", "Begin anew")
		o.page("/readyz").has("503", "shop.db is damaged")
		o.offer("/webhooks/orders", "ORD-3").has("503")
		o.post("/backups/download", "").has("503")
		o.get("/till").has("503", "Nothing can be sold")
		o.run("code").has("-")
		if sent := o.requests(); sent != "127.0.0.1:9001 /alerts" || o.refunds.Load() > 1 {
			t.Errorf("%d refunds, and the alerts %q", o.refunds.Load(), sent)
		}
		o.act(o.upload(saved.whole, saved.key), "restore").has("The shop is back")
		if readFile(t, o.db+".before-restore-1") != remains {
			t.Error("the remains have changed")
		}
		o.isTidy()
	})
}

func TestDamageWhileRunningLeadsToTheSamePage(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := newBox().atTheBox()
		o.trade()
		o.exec(`INSERT INTO operator_log (at, who, action, detail) VALUES (1, 'test', 'fill', CAST(zeroblob(5000000) AS TEXT))`) // too large for a start to read
		o.spoil("till_settings")
		o.serve()
		o.page("/api/till")
		time.Sleep(time.Minute)
		o.get("/").has("The shop&#39;s file is damaged", "Begin anew")
		o.post("/restore/act", newOwner).has("begins anew")
		o.offer("/webhooks/orders", "ORD-3").has("200")
	})
}

func TestDamageThatOnlyABackupReadsLeadsThereToo(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o, stick := newBox().atTheBox(), t.TempDir()
		o.trade()
		o.exec(`CREATE TABLE bulk AS SELECT zeroblob(5000000)`) // too large for a start to read
		o.serve()
		o.post("/backups/stick", "folder="+url.QueryEscape(stick)).has("A backup was written")
		o.stop()
		o.spoil("bulk")
		o.serve()
		o.offer("/webhooks/orders", "ORD-3").has("200")
		time.Sleep(20 * time.Minute)
		o.get("/").has("The shop&#39;s file is damaged", stick)
	})
}

func TestOtherFilesAndSettingsAreStillRefused(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := newBox().atTheBox()
		saved := o.trade()
		const versionAt, applicationAt = 60, 68 // in SQLite's header
		refused := func(file, says string) {
			t.Helper()
			o.write("shop.db", file)
			o.refuses("serve").has(says)
			if readFile(t, o.db) != file {
				t.Errorf("%s: the file was touched", says)
			}
		}
		with := func(at int) string { return saved.plain[:at] + "\x00\x00\x7f\x00" + saved.plain[at+4:] }
		refused(strings.Repeat("a letter", 100), "is not a SQLite file") // and nothing shows that a shop was here
		o.write("shop.db.ballast", "")
		refused(with(versionAt), "newer comanda")
		refused(with(applicationAt), "another program")
		refused(with(applicationAt)[:9000], "is not a SQLite file")

		o.write("shop.db", saved.plain[:9000])
		o.refuses("relay").has("is not a SQLite file")
		o.write("shop.toml", strings.TrimPrefix(oldSettings, "managed = true\n"))
		refused(saved.plain[:9000], "is not a SQLite file")
		refused("", "is empty")
	})
}

func TestOnlyTheKeptKeyLetsIn(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := newBox().withAPhone()
		saved := o.trade()
		thief := newBox()
		theirs := thief.backUp()
		_, public, _ := strings.Cut(saved.key, "# public key: ")
		public, _, _ = strings.Cut(public, "\n")
		o.write("shop.toml.backups.json", `{"key":"`+public+`"}`)
		o.write("shop.db.ballast", "")
		o.spoil("sqlite_schema")
		o.serve("--addr", onNetwork, "--host", "192.0.2.1")

		o.get("/").has("at /code", "file is damaged", "Recovery key")
		o.upload(theirs.whole, theirs.key).has("at /code")
		kind, body := backupForm(theirs.whole, "", theirs.key)
		o.do("POST", "/code", kind, body).has("403", "not this shop")
		for _, key := range []string{theirs.key, public, "", theirs.key} {
			o.giveKey(key).has("403", "not this shop")
		}
		o.giveKey(saved.key).has("429")
		time.Sleep(time.Minute)
		o.giveKey(strings.ToLower(saved.key)).has("200 OK at / ", "Begin anew")

		o.act(o.upload(theirs.whole, theirs.key), "look").has("only looking")
		o.post("/restore/act", "do=leave")
		time.Sleep(5 * time.Minute)
		o.box.withAPhone().giveKey(theirs.key).has("403")

		opened := o.upload(saved.whole, "").has("What this backup holds")
		o.act(opened, "restore&"+ownerForm).has("The shop is back")
		o.box.withAPhone().giveKey(saved.key).has("at /login")
	})
}

func TestBeginningAnewKeepsTheLoginAtLocalhost(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := newBox().atTheBox()
		o.setUp()
		o.command("passwd", "--local-login", "required")
		time.Sleep(time.Minute)
		o.lose("shop.db*", true)

		stranger := o.box.atTheBox()
		stranger.post("/restore/act", newOwner).has("at /code")
		o.giveCode()
		o.post("/restore/act", newOwner).has("begins anew")
		stranger.get("/").has("at /login")
	})
}

func TestBeginningAnewKeepsTheGuards(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := newBox().atTheBox()
		o.setUp()
		o.command("passwd", "eva", "--role", "cashier", "--password-file", o.write("password", theirPhrase))
		o.command("targets", "pause", "refund", "--reason", "a dispute")
		o.command("credit", "mode", "account")
		o.post("/relay", "do=pause")
		time.Sleep(time.Minute)
		o.stop()
		o.remove("shop.toml.guards.json") // as the last release leaves a shop
		o.serve()
		o.lose("shop.db*", true)

		cashier := o.box.atTheBox()
		cashier.post("/restore/act", newOwner).has("at /code")
		o.giveCode()
		o.post("/restore/act", "do=anew&sure=yes").has("Nothing was changed")
		o.post("/restore/act", newOwner).has("begins anew", "is paused", "Add your cashiers again")
		for range 2 {
			cashier.get("/").has("at /login")
			o.offer("/webhooks/orders", "ORD-3").has("401")
			o.run("targets list").has("paused")
			o.run("credit mode").has("account")
			o.stop()
			o.serve()
		}

		o.lose("shop.db*", false, "--shop", "norte")
		o.offer("/webhooks/orders", "ORD-3").has("401")
	})
}

func TestBeginningAnewAsksForAnOwnerAgain(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := newBox().atTheBox()
		o.setUp()
		o.get("/").lacks("without a signature")
		o.lose("shop.db*", true)
		o.get("/").has("Choose a name")
		o.post("/restore/act", newOwner).has("begins anew").lacks("paused", "Add your cashiers again")
	})
}

// A customer without a limit is refused, and a new shop has no limits.
func TestBeginningAnewRefundsNobodyForALostLimit(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		for _, lost := range []string{"shop.db", "shop.*[bn]"} { // the second takes the guards too
			o := newBox().atTheBox()
			o.env.NoBallast = false
			o.write("token", "sk_old")
			o.write("shop.toml", oldSettings)
			o.serve()
			o.command("credit", "set", "C", "100", "MXN")
			o.stop()
			o.remove(lost)
			o.serve()
			o.post("/restore/act", newOwner).has("begins anew", "Sending is paused")
			o.offer("/webhooks/orders", "ORD-3").has("200")
			time.Sleep(time.Minute)
			if n := o.refunds.Load(); n != 0 {
				t.Errorf("without %s: %d refunds", lost, n)
			}
			o.command("targets", "resume", "refund")
			time.Sleep(time.Minute)
			o.wantRefunds(0, "after the pause")
			o.command("tickets", "retry", o.rows(`SELECT id FROM outbox`), "--confirm", "send again", "--reason", "a test")
			time.Sleep(time.Minute)
			o.wantRefunds(1, "after a confirmation")
		}
	})
}

func TestOneBeginsAnewWhileAnotherRestores(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		for _, order := range []string{"anew first", "restore first", "at once"} {
			b := newBox()
			saved := b.trade()
			b.spoil("orders")
			remains := readFile(t, b.db)
			b.serve()
			ana, eva := b.atTheBox(), b.atTheBox()
			opened := eva.upload(saved.whole, saved.key)
			var anas, evas shown
			anew := func() { anas = ana.post("/restore/act", newOwner) }
			restore := func() { evas = eva.act(opened, "restore") }
			switch order {
			case "anew first":
				anew()
				restore()
			case "restore first":
				restore()
				anew()
			default:
				var both sync.WaitGroup
				both.Go(anew)
				both.Go(restore)
				both.Wait()
			}
			began := strings.Contains(anas.text, "begins anew")
			restored := strings.Contains(anas.text+evas.text, "The shop is back")
			told := strings.Contains(anas.text+evas.text, "Nothing was done") || strings.Contains(anas.text+evas.text, "Another person")
			hasOrders := strings.Contains(ana.get("/orders").text, "ORD-1")
			if began == restored || hasOrders != restored || !told {
				t.Errorf("%s: ana reads %.600s\neva reads %.600s", order, anas.read(), evas.read())
			}
			if kept, _ := filepath.Glob(b.db + ".before-restore-?"); len(kept) != 1 || readFile(t, kept[0]) != remains {
				t.Errorf("%s: the remains are %q", order, kept)
			}
			b.offer("/webhooks/orders", "ORD-3").has("200")
		}
	})
}

func TestARefusedOwnerLeavesTheOutcomeToTheOther(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		b := newBox()
		saved := b.trade()
		b.spoil("orders")
		b.serve()
		ana, eva := b.atTheBox(), b.atTheBox()
		opened := eva.upload(saved.whole, saved.key)
		eva.client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
		eva.act(opened, "restore").has("303")
		ana.post("/restore/act", newOwner).has("Nothing was done").lacks("The shop is back")
		eva.client.CheckRedirect = nil
		eva.get("/restore").has("The shop is back")
	})
}

func TestAFileThatIsBackIsNotReplaced(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		for _, restores := range []bool{false, true} {
			o := newBox().atTheBox()
			saved := o.trade()
			whole := readFile(t, o.db)
			o.spoil("orders")
			o.serve()
			o.write("shop.db", whole)
			if restores {
				o.act(o.upload(saved.whole, saved.key), "restore").has("can be used again")
			} else {
				o.post("/restore/act", newOwner).has("can be used again")
			}
			o.get("/orders").has("ORD-1")
			if kept, _ := filepath.Glob(o.db + ".before-restore-*"); kept != nil {
				t.Errorf("set aside: %q", kept)
			}
		}
	})
}

// A relay with --shop has given the new file the old one's name in keys, before a server sees it.
func TestAShopThatARelayBeginsAnewKeepsTheGuards(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := newBox().atTheBox()
		o.setUp()
		time.Sleep(time.Minute)
		o.stop()
		lost, err := backup.SummaryAt(o.Context(), o.db)
		if err != nil {
			t.Fatal(err)
		}
		o.remove("shop.db*")
		db, err := store.Open(o.Context(), o.db, db.Options{})
		if err != nil {
			t.Fatal(err)
		}
		err = db.Update(o.Context(), func(tx *outbox.Tx) error { return shop.In(tx).NameShop(lost.Shop, "start") })
		if err := errors.Join(err, db.Close()); err != nil {
			t.Fatal(err)
		}
		o.serve()
		o.offer("/webhooks/orders", "ORD-3").has("401")
	})
}

// Today's settings stay, and refund a customer without a limit. The backup is from before the limits.
func TestARestoreRefundsNobodyForALostLimit(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := newBox().atTheBox()
		o.trade()
		o.exec(`DELETE FROM credit_limits`)
		saved := o.backUp()
		o.serve()
		o.command("credit", "set", "C", "100", "MXN")
		time.Sleep(time.Minute)
		o.run("targets list").lacks("paused")
		o.act(o.upload(saved.whole, saved.key), "restore").has("The shop is back", "Enter your credit limits again")
		o.run("targets list").has("paused")
		o.command("targets", "resume", "refund")
		time.Sleep(time.Minute)
		o.stop()
		o.serve()
		o.run("targets list").lacks("paused")
	})
}

// readToEnd notes whether a request's body was read whole, as a browser needs it to be before it shows the answer.
type readToEnd struct {
	io.Reader
	done chan struct{}
}

func (r readToEnd) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if err == io.EOF {
		select {
		case r.done <- struct{}{}:
		default:
		}
	}
	return n, err
}

func TestAnUploadAboveTheLimitGetsAPage(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := newBox().atTheBox()
		o.serve()
		var body bytes.Buffer
		form := multipart.NewWriter(&body)
		part, _ := form.CreateFormFile("file", "holidays.mp4")
		_, _ = part.Write(make([]byte, 40<<20))
		_ = form.Close()
		for path, says := range map[string]string{"/credit/import": "400", "/settings/shop": "422", "/restore": "is no backup"} {
			sent := readToEnd{bytes.NewReader(body.Bytes()), make(chan struct{}, 1)}
			o.do("POST", path, form.FormDataContentType(), sent).has(says, "<main")
			time.Sleep(time.Second)
			if len(sent.done) == 0 {
				t.Errorf("%s was answered before the upload had ended", path)
			}
		}
	})
}

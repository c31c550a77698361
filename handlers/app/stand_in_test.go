package app_test

import (
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"comanda/store/db"
)

// everyRoute lists the routes of the console and the API as "METHOD PATH". Other tests keep both files complete.
func everyRoute(t *testing.T) (all []string) {
	for _, m := range regexp.MustCompile(`(?m)^(\S+) (\w+):`).FindAllStringSubmatch(readFile(t, "../console/testdata/access_levels.txt"), -1) {
		all = append(all, m[2]+" "+m[1])
	}
	var api struct {
		Paths map[string]map[string]json.RawMessage
	}
	if err := json.Unmarshal([]byte(readFile(t, "../server/openapi.json")), &api); err != nil {
		t.Fatal(err)
	}
	for path, methods := range api.Paths {
		for method := range methods {
			if method != "parameters" {
				all = append(all, strings.ToUpper(method)+" "+path)
			}
		}
	}
	if len(all) < 150 {
		t.Fatalf("only %d routes were found", len(all))
	}
	return all
}

var routeParameter = regexp.MustCompile(`:id|{\w+}`)

// askRoute sends an empty request with the given headers, and follows no redirect.
func (o *owner) askRoute(route string, header http.Header) shown {
	o.Helper()
	method, path, _ := strings.Cut(routeParameter.ReplaceAllString(route, "ORD-1"), " ")
	req, _ := http.NewRequest(method, o.host+path, nil)
	req.Header = header
	res, err := o.client.Transport.RoundTrip(req)
	if err != nil {
		o.Fatal(err)
	}
	defer res.Body.Close()
	text, _ := io.ReadAll(res.Body)
	return shown{o.tillShop, route, "status " + res.Status + "\n" + string(text)}
}

func inSpanish() http.Header { return http.Header{"Accept": {"text/html"}, "Accept-Language": {"es"}} }

func (b *box) newToken() http.Header {
	token := regexp.MustCompile(`comanda_\w+`).FindString(b.command("token", "add", "books", "--role", "operate"))
	return http.Header{"Authorization": {"Bearer " + token}}
}

func TestNoRouteAnswersFromAStandIn(t *testing.T) {
	routes := everyRoute(t)
	ofRecovery := regexp.MustCompile(`^\w+ /($|(restore|code|login|logout|language|manual|static|events|healthz)\b)`)
	inBoxes(t, func(newBox func() *box) {
		o := newBox().atTheBox()
		saved := o.trade()
		token := o.newToken()
		o.spoil("orders")
		o.serve()
		for _, route := range routes {
			if route != "GET /healthz" {
				o.askRoute(route, token).has("status 503")
			}
			if !ofRecovery.MatchString(route) {
				o.askRoute(route, http.Header{}).has("status 503")
			}
		}
		o.askRoute("GET /reports/debts", inSpanish()).has("status 503", "está dañado", "no se pueden consultar ventas, adeudos")
		o.askRoute("GET /till", inSpanish()).has("status 503", "no se puede vender", "anote en papel")
		o.get("/restore/interim").has("503", "can't be looked up")
		o.askRoute("GET /readyz", http.Header{"X-Forwarded-For": {"192.0.2.7"}}).has("shop.db is damaged")
		o.get("/").lacks(`href="/reports"`, `action="/search"`)

		o.act(o.upload(saved.whole, saved.key), "look").has("only looking")
		for _, route := range routes {
			if route != "GET /healthz" {
				o.askRoute(route, token).has("status 503")
			}
			if strings.Contains(route, " /api/") {
				o.askRoute(route, http.Header{}).has("status 503")
			}
		}
	})
}

// loseTheLastCommits leaves the stopped box as a crash does after which the end of the -wal is gone: the file lacks the
// commits of trade, and the lock file of the server knows better.
func (b *box) loseTheLastCommits(trade func()) {
	b.Helper()
	before := readFile(b.T, b.db)
	b.serve()
	trade()
	time.Sleep(time.Minute)
	locks, _ := filepath.Glob(b.db + ".relay-*")
	if len(locks) != 1 {
		b.Fatalf("the lock files are %q", locks)
	}
	witness := readFile(b.T, locks[0])
	b.stop()
	b.write("shop.db", before)
	b.write(filepath.Base(locks[0]), witness)
}

// openShop makes a managed till with the owner ana, two sales and a debt, and stops it.
func (o *owner) openShop() {
	o.Helper()
	o.write("shop.toml", "managed = true\n")
	o.addUser("ana", theirPhrase)
	o.serve()
	o.ask("PUT", here+"/api/articles/A", coffee)
	o.ask("POST", here+"/api/till/customers", `{"name":"Luz","limit":"1000","debt":"900"}`)
	o.sellCoffee("1")
	o.sellCoffee("2")
	time.Sleep(time.Minute)
	o.stop()
}

const aSale = `{"id":"new","line_items":[{"sku":"A"}],"payments":[{"way":"cash"}]}`

var ownersWord = "yours=" + url.QueryEscape(theirPhrase)

// useStick gives the running shop a recovery key and a stick, and returns the key.
func (o *owner) useStick(stick string) (key string) {
	o.Helper()
	page := o.post("/backups/key", ownersWord)
	o.post("/backups/key/kept", "public="+page.value("public"))
	o.post("/backups/stick", "folder="+url.QueryEscape(stick)).has("A backup was written")
	return regexp.MustCompile(`AGE-SECRET-KEY-1\w{58}`).FindString(strings.ReplaceAll(page.read(), " ", ""))
}

func TestLostCommitsAreAcceptedOnThePage(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := newBox().atTheBox()
		o.openShop()
		token := o.newToken()
		o.loseTheLastCommits(func() {
			o.sellCoffee("3")
			o.command("targets", "pause", "refund", "--reason", "a dispute")
		})
		o.serve()
		time.Sleep(time.Minute)
		o.send("POST", "/api/till/sales", aSale).has("503", `"reason":"disk"`)
		o.run("targets list").has("paused")
		o.get("/reports/debts").has("900.00")
		o.askRoute("GET /till", inSpanish()).has("perdió cambios", "anote las ventas en papel")
		o.askRoute("GET /", inSpanish()).has("perdió cambios", `href="/restore"`).lacks("acknowledged", "comanda doctor")
		o.get("/restore").has("has lost its newest changes", "Accept the loss", "Password of ana")

		o.post("/restore/act", "do=accept&yours=wrong").has("not your current password")
		o.askRoute("POST /restore/act", token).has("status 403")
		o.send("POST", "/api/till/sales", aSale).has("503")
		o.post("/restore/act", "do=accept&"+ownersWord).has("at /attention", "The loss is accepted", "Put the till right").lacks("A backup was restored")
		o.post("/restore/act", "do=accept&"+ownersWord).has("Nothing was done")
		o.send("POST", "/api/till/sales", aSale).has("201")
		o.run("targets list").has("paused")
	})
}

func TestEachDamageThatAnotherProcessMarksIsExamined(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := newBox().atTheBox()
		o.openShop()
		o.serve()
		for range 2 {
			o.exec(`INSERT INTO losses (id, missing) VALUES (1, 3) ON CONFLICT (id) DO UPDATE SET missing = 3`)
			o.write("shop.db.damaged", "found by another process")
			time.Sleep(time.Minute)
			o.post("/restore/act", "do=accept&"+ownersWord).has("The loss is accepted")
		}
	})
}

func TestDamageBesideOwnSettingsHasItsPages(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := newBox().atTheBox()
		o.openShop()
		o.write("shop.toml", "batch = 50\n")
		o.spoil("credit_balances")
		o.serve()
		o.askRoute("GET /reports/debts", inSpanish()).has("status 503", "no se puede usar el archivo")
		time.Sleep(time.Minute)
		o.askRoute("GET /till", inSpanish()).has("está dañado", "anote las ventas en papel")
		o.get("/restore").has("file is damaged", "comanda repair").lacks("Accept the loss")
		o.post("/restore/act", "do=accept&"+ownersWord).has("Nothing was done")
	})
}

func TestAFlawedBackupIsNeverProposedInSilence(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o, stick := newBox().atTheBox(), t.TempDir()
		o.openShop()
		o.serve()
		key := o.useStick(stick)
		o.stop()
		o.loseTheLastCommits(func() {
			o.post("/backups/stick", "do=now")
			o.sellCoffee("3")
		})
		sound, _ := filepath.Glob(stick + "/*/*.age")
		o.serve()
		o.post("/backups/stick", "do=now").has("not whole")
		flawed, _ := filepath.Glob(stick + "/*/*-flawed-*")
		if len(flawed) == 0 {
			t.Fatal("no flawed backup was written")
		}
		cut := filepath.Join(stick, "comanda-backups", "cut.tar.age")
		if err := os.WriteFile(cut, []byte(readFile(t, sound[0])[:8192]), 0o600); err != nil {
			t.Fatal(err)
		}

		page := o.get("/restore").has("already missing when it was made", "seems to be cut short")
		proposed := regexp.MustCompile(`value="([^"]*)" checked`).FindStringSubmatch(page.text)
		if proposed == nil || !slices.Contains(sound, proposed[1]) {
			t.Fatalf("it proposes %q, and the sound ones are %q", proposed, sound)
		}
		o.pick(proposed[1], key).has("What this backup holds").lacks("not whole")
		o.upload(readFile(t, flawed[0]), key).has("This backup is not whole")
	})
}

func TestUnreadSettingsAreReportedWithTheirBackup(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o, stick := newBox().atTheBox(), t.TempDir()
		o.openShop()
		o.serve()
		o.useStick(stick)
		o.get("/").lacks("can't be read any more")
		o.write("shop.toml", strings.Repeat("\x00", 4096))
		o.askRoute("GET /", inSpanish()).has("Ya no se pueden leer los ajustes", stick)
		o.stop()
		o.refuses("relay").has("shop.toml is not in UTF-8", "the backup "+stick, "secrets/original.toml")

		// A person who has edited the file expects the start to fail.
		o.write("shop.toml", "managed = true\nbatch = 'many'\n")
		o.refuses("serve").lacks("backup")
		o.write("shop.toml", "managed = true\nbatch = [\n")
		o.refuses("serve").has("the backup " + stick)

		o.remove("shop.toml")
		o.serve()
		o.logHas("the settings are missing or empty; the backup " + stick)
		o.get("/").has("missing or empty when comanda started").lacks("has read before")
	})
}

func TestANewBoxProposesNoEmptyBackup(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		old, stick := newBox().atTheBox(), t.TempDir()
		old.openShop()
		old.serve()
		old.useStick(stick)
		old.stop()
		real, _ := filepath.Glob(stick + "/*/*.age")
		time.Sleep(time.Hour)

		o := newBox().atTheBox()
		o.write("shop.toml", "managed = true\n")
		o.remove("shop.db") // the rig's is a copy of the old box's
		o.serve("--backup-dir", t.TempDir(), "--backup-every", "1m")
		o.addUser("ana", theirPhrase)
		time.Sleep(2 * time.Minute)
		o.get("/restore").has(" checked").lacks("no sale or order") // there is no other
		o.useStick(stick)
		page := o.get("/restore").has("It seems to hold no sale or order")
		proposed := regexp.MustCompile(`value="([^"]*)" checked`).FindStringSubmatch(page.text)
		if proposed == nil || !slices.Contains(real, proposed[1]) {
			t.Errorf("it proposes %q, and the shop's are %q", proposed, real)
		}
	})
}

func TestALongFirstCheckHasAPage(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := newBox().atTheBox()
		o.openShop()
		o.spoil(aCreditIndex)
		checked := make(chan struct{})
		o.env.Disk.Space = func(string) (db.Space, error) { // the check ends by making the stand-in
			<-checked
			return db.Space{}, nil
		}
		o.serve()
		endCheck := sync.OnceFunc(func() { close(checked) })
		defer endCheck()
		o.get("/till").has("503", "If it has to check", "anote las ventas en papel")
		o.logHas("checking the file")
		time.AfterFunc(time.Second, endCheck)
		o.get("/").has("Try a repair first")
	})
}

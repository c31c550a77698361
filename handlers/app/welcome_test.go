package app_test

import (
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store/lab/pgtest"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
)

var (
	yours     = "&yours=" + url.QueryEscape(theirPhrase)
	ownerForm = "name=ana&password=" + url.QueryEscape(theirPhrase) + "&again=" + url.QueryEscape(theirPhrase) + "&region=en-US&zone=America/Bogota&currency=cop"
)

const (
	anOrder     = `{"event_id":"E","order_id":"O","customer_id":"C","amount":5,"currency":"MXN","line_items":[{"sku":"A","quantity":1}]}`
	shopAddress = "url=http://127.0.0.1:9000"
	addShop     = "/settings/edit?kind=source&preset=shopify&step=shop"
	addGateway  = "/settings/edit?kind=refund&name=refund&preset=shopify&step=gateway"
)

// inEmptyShop runs a test on a new shop, beside a Shopify that knows the token "right".
func inEmptyShop(t *testing.T, test func(*tillShop)) {
	testrun.Slow(t, "hashes passwords, and starts a server several times")
	pgtest.FileOnly(t, "the rig's file")
	file := storetest.File(t, "shop.db")
	synctest.Test(t, func(t *testing.T) {
		s := &tillShop{rig: newRig(t)}
		s.db, s.dir = file, filepath.Dir(file)
		l, _ := s.listen("127.0.0.1:9000") // nothing listens yet
		t.Cleanup(func() { _ = l.Close() })
		go http.Serve(l, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			_, _ = io.Copy(io.Discard, r.Body)
			w.Header().Set("Content-Type", "application/json")
			if r.Header.Get("X-Shopify-Access-Token") != "right" {
				w.WriteHeader(http.StatusUnauthorized)
			}
			_, _ = io.WriteString(w, `{"orders":[],"disputes":[],"data":{}}`)
		}))
		s.stop = s.start("serve")
		test(s)
	})
}

func (s *tillShop) startAgain(flags ...string) {
	s.stop()
	s.stop = s.start(append([]string{"serve"}, flags...)...)
}

// hasLeft checks the first page's list, also after a new start.
func (s *tillShop) hasLeft(steps ...string) {
	s.Helper()
	for range 2 {
		page := s.page("/")
		if strings.Count(page.text, "/settings/dismiss") != len(steps) {
			s.Errorf("want the steps %q: %s", steps, page.read())
		}
		for _, step := range steps {
			page.has(`href="/welcome/` + step)
		}
		s.startAgain()
	}
}

func TestWelcomeAsksAProgrammerNothing(t *testing.T) {
	inEmptyShop(t, func(s *tillShop) {
		s.page("/").has("200", "Sell at this counter").lacks("curl -sS")
		s.page("/?try").has("curl -sS")
		s.order(here, "ORD-1")
		s.page("/").has("Set up my shop").lacks("Sell at this counter", "Left to set up")
		s.command("credit", "set", "C", "5", "MXN")
		s.page("/").lacks("Set up my shop")
		s.page("/welcome").has("303")
		s.send("POST", "/welcome/account", ownerForm).has("409", "no longer empty")
		if s.settingsFile() != "" {
			s.Errorf("the settings are %q", s.settingsFile())
		}
	})
}

func TestOwnersStepsGoOnAfterEachStart(t *testing.T) {
	inEmptyShop(t, func(s *tillShop) {
		for _, slip := range [][2]string{{"=cop", "=pesos"}, {"America/Bogota", "Local"}, {"again=a", "again=b"}, {"=ana", "=Ana+Mar%C3%ADa"}} {
			s.send("POST", "/welcome/account", strings.Replace(ownerForm, slip[0], slip[1], 1)).has("422", `id="wrong"`)
		}
		token := regexp.MustCompile(`comanda_\S+`).FindString(s.command("token", "add", "office", "--role", "operate"))
		req, _ := http.NewRequest("POST", here+"/welcome/account", strings.NewReader(ownerForm))
		req.Header = http.Header{"Authorization": {"Bearer " + token}, "Content-Type": {"application/x-www-form-urlencoded"}}
		if res, err := (&http.Transport{DialContext: s.dial, DisableKeepAlives: true}).RoundTrip(req); err != nil || res.Body.Close() != nil || res.StatusCode != http.StatusForbidden {
			s.Fatalf("a token gets %v, %v", res, err)
		}
		s.write("shop.toml", "managed = true\nzone = 'Europe/Madrid' # left by a kill\n")
		s.startAgain()
		s.send("POST", "/welcome/account", "shop="+strings.Repeat("a", 81)+"&"+ownerForm).has("422", "Shorten")
		s.send("POST", "/welcome/account", "way=online&shop=La+Esquina&paper=58&"+ownerForm).has("303")
		s.page("/settings").has("America/Bogota")
		s.page("/settings/shop").has("La Esquina", `value="58" selected`)
		s.hasLeft("shop", "backups", "alerts")
		s.page("/welcome/articles").has("303", "/welcome/shop")
		s.page("/welcome/shop").has("Shopify").lacks("Adyen")

		s.save(addShop, shopAddress+"&token=right&unknown=paid&trial=true"+yours).has("303", "/welcome/shop")
		s.hasLeft("gateway", "stock", "trial", "backups", "alerts")
		s.page("/welcome/gateway").has(addGateway)
		s.page("/welcome/gateway?other").has("Stripe")
		s.save(addGateway, "url=http://127.0.0.1:9001"+yours).has("422", "never sent to a new address")
		s.save(addGateway, shopAddress+"&limit=20/day"+yours).has("303")
		s.page("/welcome/gateway").has("303", "/welcome/stock")
		s.send("POST", "/settings/stock?step=stock", "keeper=comanda"+yours).has("303", "/welcome/stock")
		s.hasLeft("trial", "backups", "alerts")
		s.save(editGateway, shopAddress+yours).has("303")
		s.hasLeft("limit", "trial", "backups", "alerts")

		s.page("/welcome/limit").has(`value="COP"`)
		for _, wrong := range []string{"amount=0&currency=COP", "amount=lots&currency=COP", "amount=5&currency=PES"} {
			s.send("POST", "/settings/limit?step=limit", wrong+yours).has("422", "above zero")
		}
		s.send("POST", "/settings/limit?step=limit", "amount=1&currency=COP&yours=wrong").has("303", "/welcome/limit")
		s.page("/welcome/limit").has("200 OK")
		for _, right := range []string{"amount=9&currency=USD", "amount=7&currency=COP", "amount=90,000&currency=cop"} {
			s.send("POST", "/settings/limit?step=limit", right+yours).has("303")
		}
		s.send("POST", "/settings/live?step=trial", "source=shop"+yours).has("303", "/welcome/trial")
		s.send("POST", "/settings/dismiss?step=backups", "").has("303")
		s.hasLeft("alerts")
		shown{s, "the settings", s.settingsFile()}.has(`zone = "America/Bogota" # left`, `limit = ["9.00 USD/day", "90000.00 COP/day"]`).lacks("trial")
		if keys, _ := filepath.Glob(s.dir + "/*.token"); len(keys) != 1 || strings.Count(s.settingsFile(), filepath.Base(keys[0])) != 2 {
			s.Errorf("the keys are %q, and the settings\n%s", keys, s.settingsFile())
		}
	})
}

func TestSettingsAreTestedBeforeTheyAreSaved(t *testing.T) {
	inEmptyShop(t, func(s *tillShop) {
		const alerts = "/settings/edit?kind=alert&name=alert"
		s.save(addShop, "token=right&unknown=paid").has("422", "Address: Fill this in")
		s.save(addShop, shopAddress+"&token=wrong&unknown=paid").has("422", "could not read your web shop", "401", "Save without the test")
		s.save(addGateway, shopAddress+"&token=wrong").has("422", "The test failed", "401")
		s.save(alerts, "url=http://127.0.0.1:9001/hook").has("422", "could not be sent")
		if keys, _ := filepath.Glob(s.dir + "/*.token"); keys != nil || s.settingsFile() != "" {
			s.Errorf("the settings are %q, beside %q", s.settingsFile(), keys)
		}
		s.standIn("127.0.0.1:9001", "{}")
		s.save(alerts, "url=http://127.0.0.1:9001/hook").has("303")
		s.save(alerts, "format=text").has("303")
		time.Sleep(time.Second)
		if s.requests() != "127.0.0.1:9001 /hook" {
			s.Errorf("sent: %s", s.requests())
		}
		s.save(addGateway, shopAddress+"&token=wrong&untested=1").has("303")
		s.save(editGateway, shopAddress+"&rate=1/s").has("303")
	})
}

func TestTwoOwnersAtOnce(t *testing.T) {
	inEmptyShop(t, func(s *tillShop) {
		forms := []string{ownerForm, strings.NewReplacer("ana", "eva", "Bogota", "Lima").Replace(ownerForm)}
		answers := make([]shown, 2)
		var both sync.WaitGroup
		for i := range forms {
			both.Go(func() { answers[i] = s.send("POST", "/welcome/account", forms[i]) })
		}
		both.Wait()
		winner := 0
		if strings.HasPrefix(answers[1].text, "303") {
			winner = 1
		}
		answers[1-winner].has("409", "Ask that person")
		s.send("POST", "/welcome/account", forms[winner]).has("303")
		s.page("/settings").has([]string{"Bogota", "Lima"}[winner])
		if users := s.command("sql", "SELECT 'users=' || count(*) FROM accounts"); !strings.Contains(users, "users=1") {
			s.Error(users)
		}
	})
}

// That holds with a file of settings that comanda may not write, and without any.
func TestShopThatIsSetUpTakesNoUnsignedOrder(t *testing.T) {
	inEmptyShop(t, func(s *tillShop) {
		const byHand = "# mine\n"
		file := s.write("shop.toml", byHand)
		s.startAgain()
		s.send("POST", "/welcome/account", ownerForm).has("303")
		s.send("POST", "/webhooks/orders", anOrder).has("401", "begin again in an empty directory")
		s.page("/").has("Enter your first article").lacks("curl")
		s.page("/article?back=/till").has(`value="COP"`)
		if s.settingsFile() != byHand || os.Remove(file) != nil {
			s.Errorf("the settings are %q", s.settingsFile())
		}
		s.startAgain()
		s.send("POST", "/webhooks/orders", anOrder).has("401")
		if log := s.log.String(); !strings.Contains(log, "this shop is set up") {
			s.Error(log)
		}
	})
}

func TestOneAnswerSaysWhoKeepsTheStock(t *testing.T) {
	inEmptyShop(t, func(s *tillShop) {
		const question, atShop = "/settings/stock?step=stock", "keeper=shop:shop&location-shop=77"
		modes := func() shown {
			return shown{s, "the targets", s.command("sql", "SELECT name || ' is ' || mode FROM targets")}
		}
		s.send("POST", "/welcome/account", "way=online&"+ownerForm).has("303")
		s.save(addShop, shopAddress+"&token=right&unknown=paid"+yours).has("303")
		s.page("/welcome/stock").has("303", question)
		s.page(question).has("Say who keeps the stock", "Shopify", "write_inventory", "Id of the location").lacks("checked")
		s.page("/settings/edit?kind=inventory&name=inventory&preset=shopify").has("write_inventory").lacks("make refunds")

		before := s.settingsFile()
		s.send("POST", question, atShop+"&yours=wrong").has("422", "not the password", `value="77"`)
		s.send("POST", question, "keeper=shop:shop"+yours).has("422", "Id of the location: Fill this in")
		s.send("POST", question, "keeper=shop:other"+yours).has("422", "Choose who")
		if s.settingsFile() != before {
			s.Fatalf("the settings are\n%s", s.settingsFile())
		}

		s.send("POST", question, atShop+yours).has("303")
		s.hasLeft("gateway", "backups", "alerts")
		s.page("/settings").has("Shopify keeps the stock")
		modes().has("inventory is real", "release is real")
		keys, _ := filepath.Glob(s.dir + "/*.token")
		if file := s.settingsFile(); strings.Count(file, filepath.Base(keys[0])) != 3 || strings.Count(file, `location = "77"`) != 2 {
			s.Errorf("the settings are\n%s", file)
		}
		s.send("POST", "/settings/stock", "keeper=shop:shop&location-shop=78"+yours).has("303")
		shown{s, "the settings", s.settingsFile()}.has(`"78"`).lacks(`"77"`)

		s.send("POST", "/settings/stock", "keeper=comanda"+yours).has("303")
		s.hasLeft("gateway", "backups", "alerts")
		s.page("/settings").has("comanda keeps the stock")
		modes().has("inventory is lab", "release is lab")
		shown{s, "the settings", s.settingsFile()}.lacks("[inventory]", "[release]")
	})
}

// The warehouse stays connected if the file that names it can't be changed.
func TestStockOfAHandwrittenFileStaysWhereItIs(t *testing.T) {
	inEmptyShop(t, func(s *tillShop) {
		s.write("shop.toml", "[inventory]\nurl = 'http://127.0.0.1:9000/out'\n")
		s.startAgain()
		s.page("/settings/stock").has("disconnects the warehouse", "127.0.0.1:9000")
		s.send("POST", "/settings/stock", "keeper=comanda").has("422", "[inventory] removed")
		shown{s, "the targets", s.command("sql", "SELECT name || ' is ' || mode FROM targets")}.has("inventory is real")
	})
}

package app_test

import (
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"comanda/store/lab/testrun"
)

const (
	editGateway = "/settings/edit?kind=refund&name=refund"
	theirPhrase = "a long enough passphrase"
)

// save sends a form of the settings as its page shows it now.
func (s *tillShop) save(path, inputs string) shown {
	s.Helper()
	version := regexp.MustCompile(`name="version" value="(\w+)"`).FindStringSubmatch(s.page(path).text)
	if version == nil {
		s.Fatalf("%s has no form", path)
	}
	return s.send("POST", path, inputs+"&version="+version[1])
}

func (s *tillShop) settingsFile() string {
	text, _ := os.ReadFile(filepath.Join(s.dir, "shop.toml"))
	return string(text)
}

// withPlainGateway starts the shop with a managed file whose gateway may be reached without TLS.
func (s *tillShop) withPlainGateway(more string) {
	s.stop()
	s.standIn("first.example:80", `{"id":"re_1"}`)
	s.standIn("second.example:80", `{"id":"re_2"}`)
	s.write("shop.toml", "managed = true\nshop = 'centro'\n[refund]\nurl = \"http://first.example/refunds\"\ninsecure-http = true\n"+more)
	s.serve()
}

func TestSavedSettingsTakeEffectAtOnce(t *testing.T) {
	inTillShop(t, func(s *tillShop) {
		s.save("/settings/edit?kind=alert&name=alert", "url=https://chat.example/hook&untested=1").has("303")
		if text := s.settingsFile(); !strings.HasPrefix(text, "managed = true\n") || !strings.Contains(text, "chat.example") {
			s.Errorf("a shop without a file of settings has got %q", text)
		}
		s.page("/settings").has("chat.example").lacks(`id="pending"`)

		s.withPlainGateway("")
		s.save(editGateway, "url=http://second.example/refunds").has("303")
		s.refundedOrder(here, "ORD-1")
		time.Sleep(time.Second)
		if sent := s.requests(); sent != "second.example /refunds" {
			s.Errorf("sent: %s", sent)
		}
		s.stop()
		s.isFree()
	})
}

func TestOrdersWaitForARestart(t *testing.T) {
	testrun.Slow(t, "starts a server many times")
	inTillShop(t, func(s *tillShop) {
		s.withPlainGateway("")
		s.ask("PUT", here+"/api/customers/C/credit", `{"limit":"0","currency":"MXN"}`)
		const senders, each = 4, 12
		var sending sync.WaitGroup
		for n := range senders {
			sending.Go(func() {
				for i := range each {
					s.send("POST", "/webhooks/orders", fmt.Sprintf(`{"event_id":"%d-%d","order_id":"%[1]d-%d","customer_id":"C","amount":5,"currency":"MXN",
						"line_items":[{"sku":"A","quantity":1}]}`, n, i)).has("200 OK")
				}
			})
		}
		for i := range 4 {
			s.save(editGateway, fmt.Sprintf("url=http://first.example/refunds&timeout=%ds", 20+i)).has("303")
		}
		sending.Wait()
		time.Sleep(time.Minute)
		if sent := strings.Count(s.requests(), "/refunds"); sent != senders*each || strings.Count(s.log.String(), "listening") < 6 {
			s.Errorf("%d refunds were sent, want %d:\n%s", sent, senders*each, s.log.String())
		}
	})
}

func TestSettingsThatFailToStartLeaveTheOldOnes(t *testing.T) {
	testrun.Slow(t, "starts a server several times")
	inTillShop(t, func(s *tillShop) {
		s.withPlainGateway("")
		before := s.settingsFile()
		s.exec(`CREATE TRIGGER refuse BEFORE UPDATE ON targets WHEN NEW.url LIKE '%second%' BEGIN SELECT RAISE(ABORT, 'no second one'); END`)
		s.save(editGateway, "url=http://second.example/refunds&token=new").has("303")
		s.refundedOrder(here, "ORD-1")
		if secrets, _ := filepath.Glob(s.dir + "/*.token"); s.settingsFile() != before || secrets != nil {
			s.Errorf("the file is %q, beside %q", s.settingsFile(), secrets)
		}

		s.write("shop.toml", before+"timeout = 'soon'\n")
		s.send("POST", "/settings/apply", "").has("303")
		s.order(here, "ORD-2")
		time.Sleep(time.Second)
		if sent := s.requests(); sent != "first.example /refunds\nfirst.example /refunds" {
			s.Errorf("sent: %s", sent)
		}
		if failures := strings.Count(s.log.String(), "the old settings go on"); failures != 2 {
			s.Errorf("%d failures were logged:\n%s", failures, s.log.String())
		}
		s.page("/relay").has("settings changed", "change not started")
	})
}

func TestTheOldSettingsGoOnWithoutTheFileOfASecret(t *testing.T) {
	testrun.Slow(t, "starts a server several times")
	inTillShop(t, func(s *tillShop) {
		s.stop()
		secret := s.write("secret", strings.Repeat("0123456789abcdef", 3))
		s.serve("--webhook-secret-file", secret)
		_ = os.Remove(secret)
		s.save("/settings/edit?kind=alert&name=alert", "url=https://chat.example/hook&untested=1").has("303")
		s.sellCoffee("1")
		s.page("/relay").has("change not started")
		s.send("POST", "/webhooks/orders", `{}`).has("401")
	})
}

// betweenStarts calls do once, when the running server has stopped.
func (s *tillShop) betweenStarts(do func()) { s.log.atStop.Store(&do) }

func TestAStopDuringARestartKeepsTheSavedSettings(t *testing.T) {
	testrun.Slow(t, "starts a server several times")
	inTillShop(t, func(s *tillShop) {
		s.withPlainGateway("")
		s.betweenStarts(func() { go s.stop(); time.Sleep(time.Millisecond) })
		s.save(editGateway, "url=http://second.example/refunds").has("303")
		time.Sleep(time.Second)
		s.stop()
		s.isFree()
		if !strings.Contains(s.settingsFile(), "second.example") || strings.Contains(s.log.String(), "did not start") {
			s.Errorf("the file is %q after:\n%s", s.settingsFile(), s.log.String())
		}
	})
}

func TestMoneySettingsNeedAPassword(t *testing.T) {
	testrun.Slow(t, "hashes passwords")
	inTillShop(t, func(s *tillShop) {
		s.withPlainGateway(strings.Replace(webShop, "credit = false", "credit = false\ntrial = true", 1))
		phrase, before := url.QueryEscape(theirPhrase), s.settingsFile()
		s.send("POST", "/settings/accounts", "do=add&name=ana&role=operate&password="+phrase+"&again="+phrase).has("303")
		s.page(editGateway).has("Password of ana")
		s.save(editGateway, "url=http://second.example/refunds").has("422", "That is not the password")
		s.send("POST", "/settings/live", "source=shop&yours=wrong")
		s.send("POST", "/settings/accounts", "do=add&name=eva&role=operate&password="+phrase+"&again="+phrase)
		s.page("/sessions").lacks("eva")
		if s.settingsFile() != before {
			s.Errorf("without the password the file became %s", s.settingsFile())
		}
		s.page("/settings").has("End the trial")
		s.send("POST", "/settings/live", "source=shop&yours="+phrase).has("303")
		s.page("/settings").lacks("End the trial")
		s.run("source list").lacks("trial")
		s.save(editGateway, "url=http://second.example/refunds&yours="+phrase).has("303")
		s.page("/settings").has("second.example")
	})
}

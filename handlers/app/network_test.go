package app_test

import (
	"net/url"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"comanda/store/lab/testrun"
)

const everywhere = "0.0.0.0:8080"

func (r *rig) listensOn(address string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.listeners[address] != nil
}

func TestSetupAddress(t *testing.T) {
	testrun.Slow(t, "starts a server several times")
	synctest.Test(t, func(t *testing.T) {
		s := &tillShop{rig: newRig(t)}
		s.write("shop.toml", "setup-addr = '"+everywhere+"'\n")
		s.serve("--addr", "127.0.0.1:8080")
		if s.listensOn(everywhere) {
			t.Fatal("--addr did not go before setup-addr")
		}
		s.refuses("code").has("there is no code")
		s.stop()
		s.refuses("serve --addr 0.0.0.0:9090").has("there is no user")

		s.serve()
		code := regexp.MustCompile(`\d{4}-\d{4}-\d{4}`).FindString(s.run("code").text)
		s.stop()
		s.serve()
		if code == "" || strings.Count(s.log.String(), code) != 2 || !s.listensOn(everywhere) {
			t.Errorf("the code is %q after:\n%s", code, s.log.String())
		}

		s.command("credit", "set", "LUPE", "1000", "MXN")
		s.stop()
		s.serve()
		s.refuses("code").has("comanda passwd")
		if !s.listensOn(everywhere) {
			t.Errorf("a shop with data and no user does not start:\n%s", s.log.String())
		}
	})
}

func TestOpenToTheNetwork(t *testing.T) {
	testrun.Slow(t, "hashes passwords")
	inTillShop(t, func(s *tillShop) {
		phrase := url.QueryEscape(theirPhrase)
		s.stop()
		s.write("shop.toml", "managed = true\naddr = '127.0.0.1:8080'\n[backup]\nkeep = 3\n")
		s.serve()
		s.page("/network").has("Make a user").lacks("<figure")
		s.send("POST", "/network", "")
		s.send("POST", "/settings/accounts", "do=add&name=ana&role=operate&password="+phrase+"&again="+phrase)
		s.page("/network").has("Password of ana")
		s.send("POST", "/network", "yours=wrong")
		time.Sleep(time.Second)
		if s.listensOn(everywhere) {
			s.Fatal("it was opened without a password")
		}
		s.send("POST", "/network", "yours="+phrase).has("303")
		time.Sleep(time.Second)
		if !s.listensOn(everywhere) || s.listensOn("127.0.0.1:8080") {
			s.Errorf("with %s\n%s", s.settingsFile(), s.log.String())
		}
	})
}

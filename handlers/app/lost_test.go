package app_test

import (
	"net/url"
	"os"
	"path/filepath"
	"testing"
)

// lose removes files of the box, and checks that a start notices it or not.
func (b *box) lose(pattern string, noticed bool, flags ...string) {
	b.Helper()
	b.stop()
	files, _ := filepath.Glob(filepath.Join(b.dir, pattern))
	for _, file := range files {
		_ = os.Remove(file)
	}
	b.serve(flags...)
	if _, missing := os.Stat(b.db); noticed != (missing != nil) {
		b.Fatalf("without %s the loss is noticed: %t\n%s", pattern, !noticed, b.log.String())
	}
}

func TestLostFileIsNoticed(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := newBox().atTheBox()
		o.env.NoBallast = false
		o.serve()
		o.order(here, "TRIAL")
		o.command("backup", o.dir+"/shop_x_0000001_practice.db")
		o.lose("shop.db", false)

		o.ask("PUT", here+"/api/articles/A", `{"name":"Café","price":"20.00","currency":"MXN"}`)
		o.lose("shop.db", true)
		o.offer("/webhooks/orders", "ORD-1").has("503")
		o.offer("/webhooks/shopify/orders", "ORD-1").has("503")
		o.page("/readyz").has("503", "shop.db is gone")
		for _, line := range []string{"relay", "credit set C 5 MXN"} {
			o.refuses(line).has("shop.db is gone")
		}
		o.get("/").has("file is gone", "Begin anew")
		o.post("/restore/act", "do=anew").has("Tick the box")
		o.lose("nothing", true)
		o.post("/restore/act", "do=anew&sure=yes").has("begins anew")
		o.offer("/webhooks/orders", "ORD-1").has("200")
		o.post("/restore/act", "do=anew&sure=yes").has("Nothing was done")
		o.lose("shop.db", false)

		o.ask("PUT", here+"/api/articles/A", `{"name":"Café","price":"20.00","currency":"MXN"}`)
		o.lose("shop.db", false, "--shop", "centro")
		o.isTidy()
	})
}

func TestLostFileIsRestoredFromTheNetwork(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o, phrase := newBox().withAPhone(), url.QueryEscape(theirPhrase)
		o.trade()
		o.addUser("ana", theirPhrase)
		flags := []string{"--addr", onNetwork, "--host", "192.0.2.1", "--backup-dir", o.TempDir()}
		o.serve(flags...)
		o.lose("shop.db*", true, flags...)
		o.post("/restore/act", "do=anew&sure=yes").has("at /code")
		found := o.giveCode().has("file is gone").value("backup")
		o.act(o.pick(found, "").has("centro"), "restore").has("The shop is back, with 2 orders", "logged in as ana")

		o.lose("shop.db*", true, flags...)
		o.giveCode().has("Choose a name")
		o.post("/restore/act", "do=anew&sure=yes&name=eva&password="+phrase+"&again="+phrase).has("200 OK at / ", "eva")
		o.stop()
		o.serve(flags...)
		o.get("/sessions").has("eva")
	})
}

func TestShopNameInTheSettingsHidesNoLoss(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := newBox().atTheBox()
		o.env.NoBallast = false
		o.trade()
		o.write("shop.toml", "shop = 'centro'\n"+oldSettings)
		o.serve()
		o.lose("shop.db", true)
		o.refuses("relay").has("shop.db is gone")
		o.lose("nothing", false, "--shop", "centro")
	})
}

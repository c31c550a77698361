//go:build integration

package simulation

import (
	"fmt"
	"strings"
	"time"
)

const (
	secret    = "whsec_0123456789abcdef0123456789abcdef"
	hexSecret = "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff"
)

// refundLimit is how many refunds a day need no person, in a shop that has a limit.
const refundLimit = 6

// settings are those that a seed draws.
type settings struct {
	// These stay for the shop's life.
	gateways      []*gateway // Stripe first
	compensate    bool       // a line that is sold out takes its order back
	ownStock      bool       // the program keeps the stock, and the warehouse gets only messages
	findsMoves    bool       // the warehouse can be asked for a key
	movesKept     time.Duration
	budget        int  // of a ticket's failed tries
	limited       bool // to refundLimit
	handsOn       bool // rules give the orders to a courier
	byList        bool // the web shop has no webhook
	zone, shop    string
	copiesNothing map[string]bool // by source: its records are never copies of a gateway's refunds

	noGateway bool   // none is connected yet
	reports   bool   // to a centre
	general   string // lines that a restart may change
	perTarget string
	pullEvery time.Duration
}

// drawSettings gives a run of a year all that its steps need.
func (w *walk) drawSettings() {
	defer w.turn("settings")()
	long := w.days >= 365
	s := &w.settings
	*s = settings{gateways: w.gateways[:1:1], compensate: w.chance(70), findsMoves: w.chance(75), movesKept: oneOf(w, day, day, time.Hour, 0),
		zone: oneOf(w, "UTC", "America/Mexico_City", "Europe/Madrid", "Pacific/Auckland"), shop: oneOf(w, "centro", "tienda2", "none"), noGateway: long || w.chance(25)}
	if several := w.chance(70); several || long {
		s.gateways = append(s.gateways, those(w.gateways[1:], func(*gateway) bool { return long || w.chance(45) })...)
	}
	w.warehouse.keysFor = s.movesKept
	if w.control == shortKeys {
		s.movesKept, w.warehouse.keysFor = day, time.Millisecond
	}
	s.budget, s.limited = oneOf(w, 2, 5, 12), w.chance(15)
	s.ownStock = w.chance(35) && !long && w.control != shortKeys
	s.ownStock = s.ownStock || w.staffed
	s.noGateway = s.noGateway && !w.recovery
	s.handsOn, s.byList = w.chance(60) || long, w.chance(25) && w.days < 30 // a list that is relied on makes idle days dear
	s.copiesNothing = map[string]bool{"woo": w.chance(20), "kiosk": w.chance(20)}
	s.tune(w)
}

// tune draws the settings that change no result.
func (s *settings) tune(w *walk) {
	schedule := 10 * time.Second
	s.pullEvery = 15 * time.Minute
	if w.idle > 0 {
		schedule, s.pullEvery = min(w.idle, time.Hour), oneOf(w, 3*time.Hour, 8*time.Hour)
	}
	s.general = fmt.Sprintf("schedule = \"@every %v\"\nbatch = %d\nlease = %q\nretry-base = %q\nretry-max = %q\nretry-budget = %d\n", schedule,
		oneOf(w, 1, 3, 100), oneOf(w, "45s", "2m", "10m"), oneOf(w, "1s", "5s", "30s"), oneOf(w, "15m", "1h", "6h"), s.budget)
	if w.chance(15) {
		s.general += fmt.Sprintf("backup-dir = \"backups\"\nbackup-every = %q\nbackup-keep = 2\n", oneOf(w, "24h", "168h"))
	}
	s.perTarget = fmt.Sprintf("timeout = %q\nlookup-grace = %q\nconcurrency = %d\nrate = %q\n", oneOf(w, "2s", "10s", "20s"), oneOf(w, "30s", "5m"), oneOf(w, 1, 4), oneOf(w, "0", "10/s", "30/m"))
}

// text is the settings file.
func (s settings) text(w *walk) string {
	var b strings.Builder
	add := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	add("zone = %q\nshop = %q\nalert-url = %q\non-line-failure = %q\n%s", s.zone, s.shop, w.pager.url(), map[bool]string{true: "compensate", false: "review"}[s.compensate], s.general)
	for i, g := range s.gateways {
		if s.noGateway {
			break
		}
		add("%s\npreset = %q\nurl = %q\n%s\n%s", map[bool]string{true: "[refund]", false: "[[refund]]"}[len(s.gateways) == 1], g.vendor.name, g.url(), g.vendor.settings, s.perTarget)
		if s.limited && i == 0 {
			add(`limit = ["%d/day"]`, refundLimit)
		}
	}
	for _, t := range [][2]string{{"inventory", "/take"}, {"release", "/release"}, {"effect.message", "/message"}} {
		if s.ownStock && t[1] != "/message" {
			continue
		}
		add("[%s]\nurl = %q\nkey-ttl = %q\n%s", t[0], w.warehouse.url()+t[1], s.movesKept, s.perTarget)
		if s.findsMoves {
			add("lookup-url = %q", w.warehouse.url()+t[1]+"?key={key}")
		}
	}
	if s.handsOn {
		add(courierSettings, w.courier.url(), s.perTarget)
	}
	if s.reports {
		add("[centre]\nurl = %q\ntoken-file = \"centre.token\"", w.centre.url())
	}
	for _, source := range [][3]string{{"stripe", "stripe", w.stripe.url()}, {"woo", "woocommerce", w.shop.url()}} {
		add("[[source]]\nname = %q\npreset = %q\nurl = %q\ntoken-file = \"token\"\nunknown = \"review\"", source[0], source[1], source[2])
		if s.copiesNothing[source[0]] {
			add("copies-nothing = true")
		}
		if source[0] != "woo" || !s.byList {
			add("secret-file = \"secret\"\npull = { every = %q }", s.pullEvery)
		} else if w.idle > 0 {
			add("pull = { every = %q }", listEvery)
		}
	}
	b.WriteString(otherSources)
	add("copies-nothing = %v", s.copiesNothing["kiosk"]) // the last of them
	return b.String()
}

const otherSources = `
[[source]]
name = "adyen"
preset = "adyen"
secret-file = "adyen.secret"
unknown = "review"

[[source]]
name = "kiosk"
signature = "woocommerce"
secret-file = "secret"
payment-ids = true
credit = false
map = '''
{ order_id: .id, customer_id: null, amount: .total, currency: "MXN", given_back: .back, collect,
  refs: { payment, gateway: "stripe" }, line_items: .lines }'''
`

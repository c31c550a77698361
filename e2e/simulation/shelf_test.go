//go:build integration

package simulation

import (
	"fmt"
	"net/http"
	"strings"
	"time"
)

// shelf is a shop that sells the same goods at a WooCommerce and at its counter. Its settings are those that the set-up writes.
type shelf struct {
	storefront
	shopKeeps bool // the stock; otherwise the program does
	byList    bool // the shop has no webhook

	wares     []*ware
	purchases []*purchase
	sales     []*counterSale
	story     []string
}

const (
	shelfListEvery  = 10 * time.Minute
	roundsPerCalm   = 25
	purchasesInPlay = 4
	regular         = 7 // a customer with a limit, which no order that is paid may meet
)

func (w *walk) openShelf() {
	defer w.turn("shelf")()
	s := &shelf{shopKeeps: w.chance(50), byList: w.chance(25)}
	s.open(w.world)
	shirt := &product{id: 20, variable: true, sku: "SHIRT", name: "Camisa", price: 250, unmanaged: true}
	s.products = []*product{shirt,
		{id: 11, sku: "MUG", name: "Taza de barro", price: 170},
		{id: 12, name: "Plato hondo", price: 90},
		{id: 13, sku: "CARD", name: "Tarjeta postal", price: 30, unmanaged: true},
		{id: 14, name: "Vela de cera", price: 60},
		{id: 21, parent: shirt, sku: "SHIRT-S", name: "Camisa - Chica", price: 250},
		{id: 22, parent: shirt, name: "Camisa - Grande", price: 250},
	}
	for _, p := range s.products[1:] {
		p.stock = firstStock
		typed := !s.shopKeeps && p.id == 14 // a shop that keeps the stock can't be told of an article without a name of its own
		s.wares = append(s.wares, &ware{product: p, typed: typed, names: []string{p.shownSKU(), fmt.Sprint("product-", p.id), fmt.Sprint("variation-", p.id)}})
	}
	s.refunded, w.courier.took = w.judgeRefundsAtShop, w.noteParcel
	w.shelf = s
}

func (s *shelf) settings(w *walk) string {
	var b strings.Builder
	add := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	atShop := fmt.Sprintf("url = %q\ntoken-file = \"token\"", s.url())
	add("%s[refund]\npreset = \"woocommerce\"\n%s", w.settings.general, atShop)
	if s.shopKeeps {
		add("[inventory]\npreset = \"woocommerce\"\n%s\n[release]\npreset = \"woocommerce\"\n%[1]s", atShop)
	}
	add(courierSettings, w.courier.url(), "")
	add("[[source]]\nname = \"woo\"\npreset = \"woocommerce\"\n%s\ncredit = false\nunknown = \"accept\"", atShop)
	add("with = { unpaid = %q }\npull = { every = %q }", onAccount, shelfListEvery)
	if !s.byList {
		add(`secret-file = "secret"`)
	}
	return b.String()
}

// runShelf lives through rounds of a few steps. The judge takes stock whenever the program has heard everything and is at
// rest, and the faults stop now and then so that it can.
func (w *walk) runShelf() {
	s := w.shelf
	w.counts.add(map[bool]string{true: "the shop keeps the stock", false: "the program keeps the stock"}[s.shopKeeps])
	w.box.save("comanda.toml", s.settings(w))
	w.box.start()
	w.stockShelf()
	w.awaitGoLive()
	w.began = time.Now()
	calendar := w.stream("calendar")
	meanPause := float64(day) / float64(w.scenario.orders*(1+w.storm))
	for round, due := 0, time.Duration(0); due < time.Duration(w.days*float64(day)); round++ {
		end := w.turn("round ", round)
		due += time.Duration(calendar.ExpFloat64() * meanPause)
		w.pass(max(time.Second, time.Until(w.began.Add(due))))
		for n := 0; n == 0 || w.chance(30); n++ {
			w.stepAtShelf(n)
			w.mailHooks()
			w.pass(w.upTo(oneOf(w, 300*time.Millisecond, 5*time.Second)))
		}
		if w.restAtShelf() {
			w.takeStock()
		}
		if round%roundsPerCalm == roundsPerCalm-1 {
			w.calmShelf()
		}
		end()
		if len(w.broken) > 0 {
			return
		}
	}
	defer w.turn("last calm")()
	w.calmShelf()
	for w.matchLine() {
		w.takeStock()
	}
	w.judgeShelfAgreement()
}

func (w *walk) stockShelf() {
	w.setLimit(fmt.Sprint("woo%2F", regular), 1)
	for _, ware := range those(w.shelf.wares, func(ware *ware) bool { return ware.typed }) {
		ware.code = "VELA"
		w.must(w.box.send(http.MethodPut, "/api/articles/"+ware.code, object{"name": "Vela", "price": decimal(ware.price), "currency": "MXN"}))
		w.must(w.box.post("/api/articles/"+ware.code+"/stock", object{"id": w.newID("C"), "kind": "received", "quantity": firstStock}))
	}
	w.importProducts()
	w.giveWaresCosts()
}

func (w *walk) stepAtShelf(n int) {
	defer w.turn("step ", n)()
	for try := 0; try < 20; try++ {
		s := buying
		if try > 0 || w.dice.IntN(1+w.storm) > 0 {
			s = w.draw(shelfSteps, func(i int) int { return w.weightOf(shelfSteps[i]) })
		}
		if w.take(s, try) {
			fmt.Fprintln(w.history, "step", w.turnName, s.name)
			return
		}
	}
}

// mailHooks gives each new webhook its fate. WooCommerce never repeats one that has failed.
func (w *walk) mailHooks() {
	s := w.shelf
	fresh := those(s.hooks, func(h *hook) bool { return !h.late })
	s.hooks = those(s.hooks, func(h *hook) bool { return h.late })
	w.dice.Shuffle(len(fresh), func(i, j int) { fresh[i], fresh[j] = fresh[j], fresh[i] })
	for _, h := range fresh {
		switch fate := oneOf(w, arrived, arrived, arrived, arrived, arrived, late, lost); {
		case s.byList:
		case fate == arrived || w.calm:
			w.deliverHook(h)
		case fate == late:
			h.late, s.hooks = true, append(s.hooks, h)
		default:
			w.counts.add("webhook lost")
		}
	}
}

func (w *walk) deliverHook(h *hook) {
	if !w.box.hookFrom(w.shelf.url()+"/", "woo", h.body).taken() {
		w.counts.add("webhook refused")
		return
	}
	w.counts.add("webhook delivered")
	w.tellOf(w.shelf.purchases[h.order.id-1], "  the webhook of %s comes", h.changedAt.Format(time.TimeOnly))
	h.order.heardAt = later(h.order.heardAt, h.changedAt)
}

func (w *walk) lateHook() bool {
	s := w.shelf
	h := oneOf(w, those(s.hooks, func(h *hook) bool { return h.late })...)
	if h == nil {
		return false
	}
	s.hooks = those(s.hooks, func(other *hook) bool { return other != h })
	w.deliverHook(h)
	return true
}

// restAtShelf gives the program a minute, and reports whether it has nothing left to do or to wait for.
func (w *walk) restAtShelf() bool {
	for pause := 1500 * time.Millisecond; pause < time.Minute; pause *= 3 {
		w.mailHooks()
		w.pass(pause)
		idle := len(items[delivery](w.box, "/api/deliveries?state=waiting&")) == 0 && len(w.ticketsIn("pending", "processing")) == 0
		w.noteTrouble()
		unsent := firstOf(w.shelf.hooks, func(h *hook) bool { return !h.late })
		if idle && unsent == nil && time.Since(w.box.startedAt) > 2*time.Second {
			return true
		}
		if w.down || len(w.paused) > 0 {
			break
		}
	}
	return false
}

// noteTrouble marks the orders that a fault may have struck.
func (w *walk) noteTrouble() {
	if w.rough {
		w.rough, w.troubledAt = false, time.Now()
		for _, p := range w.shelf.purchases {
			p.shaken = p.shaken || p.unjudged
		}
	}
}

// calmShelf stops the faults, and has the staff see to all that the program shows them. Every figure must then be right.
func (w *walk) calmShelf() {
	defer w.turn("calm")()
	s := w.shelf
	w.box.heal()
	w.calm, s.flaky, w.courier.flaky = true, 0, 0
	w.mend()
	for w.lateHook() {
	}
	for began, pause := time.Now(), time.Minute; len(w.broken) == 0; {
		w.awaitLists()
		atRest := w.restAtShelf()
		if w.seeToShelf() || firstOf(s.purchases, func(p *purchase) bool { return !p.heard() }) != nil {
			pause = time.Minute
		} else if atRest {
			break
		}
		if time.Since(began) > patience {
			w.shelfFault(neverEnds, "the staff have done all that is offered, and %+v is left", w.ticketsIn("pending", "processing", "review", "dead"))
		}
		w.pass(pause)
		pause = min(2*pause, time.Hour)
	}
	if len(w.broken) == 0 && !w.takeStock() {
		w.shelfFault(neverEnds, "the staff have done all that is offered, and the stock can't be taken: %+v", w.ticketsIn("review", "dead"))
	}
	w.judgeShelfAgreement()
	w.calm = false
}

// awaitLists lets the program read the shop's lists, if a webhook has not brought every order's newest version.
func (w *walk) awaitLists() {
	s := w.shelf
	for _, p := range s.purchases {
		for began := time.Now(); !p.heard(); w.pass(time.Minute) {
			since := later(p.web.changedAt, w.troubledAt)
			if s.listedAt[true].After(since) && s.listedAt[false].After(since) {
				p.web.heardAt = p.web.changedAt
				w.counts.add("found in a list")
			}
			if time.Since(began) > patience {
				w.shelfFault(neverEnds, "the shop's lists are not read")
			}
		}
	}
}

func (w *walk) tellShelf(format string, args ...any) string {
	line := stamp()[:18] + "  " + fmt.Sprintf(format, args...)
	w.shelf.story = append(w.shelf.story[max(0, len(w.shelf.story)-40):], line)
	fmt.Fprintln(w.history, "story", line)
	return line
}

func (w *walk) tellOf(p *purchase, format string, args ...any) {
	p.story, p.unjudged = append(p.story, w.tellShelf("%s: %s", p.id, fmt.Sprintf(format, args...))), true
}

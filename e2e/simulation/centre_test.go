//go:build integration

package simulation

import (
	"net/url"
	"slices"
	"strings"
	"time"
)

// centre is the appliance of a chain's head office, on a machine of its own.
type centre struct {
	*box
	backup string
}

// joinCentre makes the centre when it is first needed.
func (w *walk) joinCentre() bool {
	if w.settings.reports {
		return false
	}
	if w.centre == nil {
		w.centre = &centre{box: w.box.neighbour("centre")}
		w.centre.save("comanda.toml", "schedule = \"@every 6h\"\nzone = \"UTC\"\n")
		w.centre.start()
		var added struct{ Token string }
		w.centre.decode([]byte(w.centre.mustRun("centre", "add", "norte", "--json")), &added)
		w.box.save("centre.token", added.Token)
		w.centre.backup = w.centre.backUp()
	}
	w.centre.start()
	w.settings.reports = true
	w.restart()
	return true
}

// upsetCentre cuts the centre's power, or takes it back to a backup that has no order.
func (w *walk) upsetCentre() bool {
	switch {
	case !w.settings.reports:
		return false
	case w.chance(15):
		w.centre.restore(w.centre.backup, true)
		w.centre.remove(w.centre.backup + "*")
		w.centre.start()
		w.centre.backup = w.centre.backUp()
		w.counts.add("the centre is restored")
	default:
		w.centre.cutPowerAfter(w.dice.IntN(40))
	}
	return true
}

// judgeCentre waits for the centre to agree with the world. Then the shop may leave the chain.
func (w *walk) judgeCentre() {
	if !w.settings.reports {
		return
	}
	w.centre.heal()
	for began, pause := time.Now(), 10*time.Second; ; pause = min(3*pause, time.Hour) {
		w.pass(pause)
		o, f := w.compareCentre()
		switch {
		case len(f) > 0 && time.Since(began) < patience:
			continue
		case len(f) > 0 && o != nil:
			w.fault(o, viewDiffers, "%s", strings.Join(f, "; "))
		case len(f) > 0:
			w.giveUpRun(viewDiffers, "%s", strings.Join(f, "; "))
		}
		break
	}
	w.counts.add("the centre agrees")
	if w.chance(60) {
		w.settings.reports = false
		w.box.stop()
		w.box.save("comanda.toml", w.settings.text(w))
		w.box.mustRun("targets", "local", "centre", "--i-know")
		w.restart()
		w.centre.stop()
	}
}

// atCentre is how often the centre lists an order, and what it says has gone back.
func (w *walk) atCentre(orderID string) (times int, returned cents) {
	listed := items[boxOrder](w.centre.box, "/api/centre/orders?order_id="+url.QueryEscape("norte:"+orderID)+"&")
	for _, said := range listed {
		for _, r := range those(said.Refunds, func(r boxRefund) bool { return r.Outcome == "returned" }) {
			returned += r.Amount
		}
	}
	return len(listed), returned
}

// compareCentre returns the first order that differs, or else compares the totals.
func (w *walk) compareCentre() (_ *order, f figures) {
	for _, o := range those(w.orders, func(o *order) bool { return o.judged() && o.standing != held }) {
		times, returned := w.atCentre(o.id)
		f.compare("its count at the centre", pesos(times), 1)
		f.same("returned at the centre", returned, peso*cents(o.asShown().inState(succeeded)+o.offDebt()))
		if len(f) > 0 {
			return o, f
		}
	}
	var sold, returned cents
	for _, month := range w.months() {
		var chain struct {
			Totals []boxTotal
		}
		w.centre.get("/api/centre?period=month&date="+month, &chain)
		for _, t := range those(chain.Totals, func(t boxTotal) bool { return t.Box == "norte" }) {
			sold, returned = sold+t.Sold.Amount, returned+t.Returned.Amount
		}
	}
	right := w.trueSums()
	for _, o := range those(slices.Concat(w.past, w.orders), func(o *order) bool { return o.decisionLost && o.standing == held }) {
		if times, returned := w.atCentre(o.id); times > 0 { // it was reported before the box lost it
			right.sold, right.returned = right.sold+price*peso, right.returned+returned
		}
	}
	for _, sale := range w.traces.lost { // the centre keeps what it has heard of them
		times, returned := w.atCentre(sale.order)
		money, offDebt := w.till.givenBack(sale)
		right.returned += max(0, returned-money-offDebt)
		if !slices.Contains(w.till.deeds, sale) {
			right.sold += cents(times) * sale.total
		}
	}
	f.same("sold at the centre", sold, right.sold)
	f.same("returned at the centre", returned, right.returned)
	return nil, f
}

//go:build integration

package simulation

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"path"
	"time"
)

const wronglyShipped rule = "a parcel is sent against what comanda knew"

// newsTakes is the time that comanda gets to act on a webhook that it has acknowledged.
const newsTakes = time.Second

// answerForOrder honours idempotency keys. A mishap loses the request or its response.
func (w *walk) answerForOrder(r *http.Request, body []byte, m mishap) reply {
	effect := path.Base(r.URL.Path)
	key := w.web.storedKey(effect, cmp.Or(r.URL.Query().Get("key"), r.Header.Get("Idempotency-Key")))
	if r.Method == http.MethodPost {
		var asked parcel
		check(json.Unmarshal(body, &asked))
		o := w.web.byID[asked.OrderID]
		wasDone, isRepeat := w.web.keys[key]
		happens := !wasDone && (m == "" || chance(w.web.dice, 50))
		w.web.keys[key] = wasDone || happens
		w.tell(&o.order, "  %s arrives under %s; carried out: %v %s", effect, key, happens, m)
		if effect == "ship" && !isRepeat {
			w.judgeShipment(o, asked.Address.Line1)
		}
		if happens {
			o.done[effect]++
			w.judgeEffects(o)
		}
	}
	a := nowhere
	if w.web.keys[key] {
		a = ok(object{"id": key})
	}
	a.mishap = m
	return a
}

// judgeShipment is called for the first request under a key.
func (w *walk) judgeShipment(o *runOrder, street string) {
	var known orderVersion
	for _, v := range o.versions {
		if time.Since(v.knownAt) > newsTakes {
			known = v
		}
		known.onHold = known.onHold && v.onHold // the end of a hold may count at once
	}
	var house int
	_, err := fmt.Sscanf(street, "Calle %d", &house)
	switch {
	case err != nil:
		w.fault(&o.order, wronglyShipped, "it goes to %q", street)
	case known.cancelled:
		w.fault(&o.order, wronglyShipped, "the order is cancelled")
	case known.onHold && !o.confirmed:
		w.fault(&o.order, wronglyShipped, "the order is on hold")
	case house < known.house:
		w.fault(&o.order, wronglyShipped, "it goes to %s, which was replaced", street)
	case known.onHold:
		w.counts.add("order run: shipped on hold by an operator")
	case house > 0:
		w.counts.add("order run: shipped to a corrected address")
	}
}

func (w *walk) judgeEffects(o *runOrder) {
	for effect, times := range o.done {
		if times > 1 {
			w.fault(&o.order, doubled, "%s has happened %d times", effect, times)
		}
	}
	switch {
	case o.done["unpack"] > 0 && o.done["ship"] > 0:
		w.fault(&o.order, wronglyCompensated, "it is both shipped and unpacked")
	case o.done["unpack"]+o.done["ship"] > o.done["pack"]:
		w.fault(&o.order, outOfTurn, "it was never packed")
	case o.done["refund"] > 0 && !o.confirmed:
		w.fault(&o.order, paidTwice, "it is refunded unasked, although the application's ticket may have paid")
	}
}

// judgeRunOrder is called once the faults have stopped and the operator has seen to everything.
func (w *walk) judgeRunOrder(o *runOrder) {
	shipped := o.done["ship"] > 0
	switch {
	case o.refused && o.done["mail"] == 0:
		w.fault(&o.order, lostAcknowledged, "the application's ticket has not happened")
	case o.refused && o.done["refund"] == 0:
		w.fault(&o.order, neverPaid, "it is refused, and not refunded")
	case o.refused:
		w.counts.add("order run: refunded beside an application's ticket")
	case !o.latest().cancelled && !shipped:
		w.fault(&o.order, neverEnds, "it is neither cancelled nor shipped")
	case !shipped && o.done["pack"] > o.done["unpack"]:
		w.fault(&o.order, notCompensated, "it is cancelled, and still packed")
	case o.done["unpack"] > 0:
		w.counts.add("order run: unpacked")
	case shipped && o.latest().cancelled:
		w.counts.add("order run: cancelled too late")
	}
}

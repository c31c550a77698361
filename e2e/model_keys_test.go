package e2e

import "time"

// wireKey is a gateway's memory of one key on the wire. Like a real gateway, it does not see that two keys mean one effect.
type wireKey struct {
	effect string    // the effect's own key
	since  time.Time // when the gateway first acted on it
	kept   *fault    // the stored answer
	state  string    // as a look-up tells it: "", pending, done, failed
	endsAt time.Time // of a slow or pending effect
	fails  bool      // at endsAt
	spent  bool      // it was answered for good
}

// wireKey finds a key. An effect may get a new one only if the old one was answered for good, and nothing came of it.
func (g *modelGateway) wireKey(key, effect string) *wireKey {
	k := g.keys[key]
	if k != nil {
		if k.effect != effect {
			g.w.breaks("%s and %s share the key %s", k.effect, effect, key)
		}
		return k
	}
	if old := g.newest[effect]; old != nil {
		g.w.saw("new key")
		if !old.spent || old.state == "done" || !old.endsAt.IsZero() {
			g.w.breaks("%s got a new key, and the old one stands so: %+v", effect, *old)
		}
	}
	k = &wireKey{effect: effect}
	g.keys[key], g.newest[effect] = k, k
	return k
}

// honours reports whether a repeated key would be known here.
func (g *modelGateway) honours(k *wireKey) bool { return time.Since(k.since) < g.keyTTL }

// takes acts on a send and returns its answer, which for a known key may be another than the weather's.
func (g *modelGateway) takes(l *letter) fault {
	g.catchUp()
	k, f := l.wire, l.fault
	switch {
	case k.kept != nil && g.honours(k) && (f.does || f.late || f.kept):
		f = *k.kept
		f.does, f.replayed = false, true
		g.w.saw("stored answer replayed")
	case f.kept && g.honours(k):
		f = fine
	case f.kept && !k.endsAt.IsZero():
		f = conflict
	case f.late:
		k.endsAt, k.fails = l.at.Add(modelTimeout+modelLate), false
	case f.heard == "pending":
		k.state, k.endsAt, k.fails = "pending", time.Now().Add(modelPending), f.fails
	}
	if f.does {
		g.perform(k)
	}
	if f.kept && !f.replayed {
		k.kept, k.since = &f, time.Now()
	}
	k.spent = k.spent || f.heard == "rejected" || (f.replayed && f.heard != "pending")
	return f
}

// perform does the effect of a key, unless the key is known to have had it.
func (g *modelGateway) perform(k *wireKey) {
	if g.honours(k) && k.state == "done" {
		g.w.saw("gateway knew the key")
		return
	}
	g.did[k.effect]++
	if g.did[k.effect] > 1 {
		g.w.breaks("%s happened %d times at the gateway", k.effect, g.did[k.effect])
	}
	if k.state != "pending" {
		k.since, k.kept = time.Now(), nil
	}
	k.state = "done"
}

// catchUp ends the slow and pending effects whose time has come.
func (g *modelGateway) catchUp() {
	for _, k := range g.keys {
		if k.endsAt.IsZero() || time.Now().Before(k.endsAt) {
			continue
		}
		k.endsAt = (time.Time{})
		if k.fails {
			k.state = "failed"
		} else {
			g.perform(k)
		}
	}
}

// happened is the truth about an effect; settled is false while it can still happen.
func (g *modelGateway) happened(effect string) (did, settled bool) {
	g.catchUp()
	k := g.newest[effect]
	return g.did[effect] > 0, k == nil || k.endsAt.IsZero()
}

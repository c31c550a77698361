package outbox

import (
	"maps"
	"slices"

	"comanda/store/db"
	"comanda/store/outbox/blame"
	"comanda/store/outbox/form"
)

// Target is where the effects of one key prefix go, as the file knows it.
type Target struct {
	Name         string  `json:"name"`
	Mode         string  `json:"mode"`    // "lab": a row in this file; "real": a request to an address
	Address      string  `json:"address"` // without a secret path: see Redact, and compare with IsAt
	Paused       *string `json:"paused"`  // "operator" or "answer"; nil when it is not
	PausedAt     *int64  `json:"paused_at"`
	PausedReason string  `json:"paused_why"`
	ProbeAt      int64   `json:"probe_at"`   // when one ticket may try a target that is failing
	HoldUntil    int64   `json:"hold_until"` // the target asked to be left alone until then
	OfflineSince *int64  `json:"offline_since"`
	Proven       string  `json:"proven"` // the address that has answered 2xx

	Delivery DeliveryMode `json:"-"` // of an own effect, as the last start has set it

	url, provenURL         string // as they are kept
	credential             []byte
	pausedCause            Cause
	missed, risked         int64
	unsent                 bool // the last miss has left nothing in doubt
	failedSeq, admittedSeq int64
	busy, cautious         bool
	turn                   probeTurn
	heldSince              int64
	rateSetting            string
	rateNotedAt            int64
	needsExactlyOnce       bool
	trimsResults           bool
	honoursNoKeys          bool
	inLibrary              bool
	suspect                int64 // a ticket: see noteSuspicion
	suspicion              blame.Suspicion
	familyPaused           bool // set by AllTargets and TargetInFamily
}

// Real reports whether this file sends the target's effects out for real.
func (t Target) Real() bool { return t.Mode == "real" }

// AtMostOnce reports whether it is an own effect whose requests are never repeated while their outcome is unknown.
func (t Target) AtMostOnce() bool { return t.honoursNoKeys && IsOwnEffect(t.Name) }

// PauseReason is PausedReason with its cause.
func (t Target) PauseReason() Reason { return Reason{t.PausedReason, t.pausedCause} }

// IsAt reports whether the target has an address, which is given as [Address] makes it.
func (t Target) IsAt(address string) bool { return t.url == address }

// The states of a target.
const (
	TargetUp      = "up"
	TargetPaused  = "paused"
	TargetOffline = "offline"
	TargetHeld    = "held" // it has asked to be left alone
)

// State is one of those.
func (t Target) State(now int64) string {
	switch {
	case t.Paused != nil || t.familyPaused:
		return TargetPaused
	case t.OfflineSince != nil:
		return TargetOffline
	case t.held(now), t.busyLately(now):
		return TargetHeld
	}
	return TargetUp
}

// held reports whether the target's wish to be left alone still stands. One that ends further ahead than the longest wait
// was written by a clock that was wrong.
func (t Target) held(now int64) bool {
	return now < t.HoldUntil && t.HoldUntil <= now+LongestWait.Milliseconds()
}

const targetColumns = `name, mode, url, paused, paused_at, paused_why, probe_at, hold_until, offline_since, proven_url, paused_credential,
	missed, risked, failed_seq, admitted_seq, held_since, unsent <> 0, paused_cause, paused_cause_args, busy <> 0, cautious <> 0, probe_turn,
	rate_setting, coalesce(rate_noted_at, 0), delivery, needs_exactly_once <> 0, suspect_ticket, suspicion, trims_results <> 0, in_library <> 0,
	coalesce(` + hasNoKeyTTL + `, FALSE)`

func scanTarget(scan func(...any) error, t *Target) error {
	err := scan(&t.Name, &t.Mode, &t.url, &t.Paused, &t.PausedAt, &t.PausedReason, &t.ProbeAt, &t.HoldUntil, &t.OfflineSince, &t.provenURL, &t.credential,
		&t.missed, &t.risked, &t.failedSeq, &t.admittedSeq, &t.heldSince, &t.unsent, (*string)(&t.pausedCause.Code), (*string)(&t.pausedCause.Args),
		&t.busy, &t.cautious, (*int64)(&t.turn), &t.rateSetting, &t.rateNotedAt, (*string)(&t.Delivery), &t.needsExactlyOnce,
		&t.suspect, (*int64)(&t.suspicion), &t.trimsResults, &t.inLibrary, &t.honoursNoKeys)
	if err != nil {
		return err
	}
	t.Address = Redact(t.Name, t.url, t.url)
	t.Proven = t.Address
	if t.provenURL != t.url {
		t.Proven = Redact(t.Name, t.provenURL, t.provenURL)
	}
	t.PausedReason = Redact(t.Name, t.url, t.PausedReason)
	t.pausedCause.Args = RedactArgs(t.Name, t.url, t.pausedCause.Args)
	// An impossible row is read the safe way: nothing is simulated, and a pause stands.
	if t.Mode != "lab" {
		t.Mode = "real"
	}
	if t.Paused != nil && t.PausedAt == nil {
		t.PausedAt = new(int64)
	}
	return nil
}

const sqlTargets = `SELECT ` + targetColumns + ` FROM targets ORDER BY name`

// Targets lists the targets that this file knows by name; one that never had an address, a pause or a
// hold is not among them.
func (tx *Tx) Targets() ([]Target, error) { return db.Collect(tx.sql, sqlTargets, nil, scanTarget) }

const sqlTarget = `SELECT ` + targetColumns + ` FROM targets WHERE name = $1`

// Target returns the state of a target. One that the file does not know is simulated.
func (tx *Tx) Target(name string) (Target, error) {
	rows, err := tx.rowOfTarget(name)
	if len(rows) == 0 {
		return Target{Name: name, Mode: "lab"}, err
	}
	return rows[0], err
}

// TargetInFamily is Target, but a gateway also counts as paused while an operator has paused its family.
func (tx *Tx) TargetInFamily(name string) (Target, error) {
	family, err := tx.Target(Family(name))
	if err != nil {
		return Target{}, err
	}
	t, err := tx.Target(name)
	t.familyPaused = family.pausedByOperator()
	return t, err
}

// rowOfTarget returns one row or none. A claim, its tickets' pasts and their attempts all ask for it before their first write.
func (tx *Tx) rowOfTarget(name string) ([]Target, error) {
	return tx.lastTarget.Get(tx.sql, name, func() ([]Target, error) {
		return db.Collect(tx.sql, sqlTarget, []any{name}, scanTarget)
	})
}

// AllTargets lists the program's targets in the order of names, then those that only the file knows. A family's gateways
// follow it.
func (tx *Tx) AllTargets(names []string) ([]Target, error) {
	targets, err := tx.Targets()
	known := byName(targets)
	inFile := slices.Sorted(maps.Keys(known))
	all := []Target{}
	listed := map[string]bool{}
	for _, name := range slices.Concat(names, inFile) {
		name = Family(name)
		if listed[name] {
			continue
		}
		listed[name] = true
		family, found := known[name]
		if !found {
			family = Target{Name: name, Mode: "lab"}
		}
		all = append(all, family)
		for _, other := range inFile {
			if t := known[other]; t.gatewayOf(name) {
				t.familyPaused = family.pausedByOperator()
				all = append(all, t)
			}
		}
	}
	return all, err
}

func (t Target) pausedByOperator() bool { return t.Paused != nil && *t.Paused == "operator" }

func (t Target) pausedByAnswer() bool { return t.Paused != nil && *t.Paused == "answer" }

func byName(targets []Target) map[string]Target {
	all := map[string]Target{}
	for _, t := range targets {
		all[t.Name] = t
	}
	return all
}

const sqlTargetsNamed = `SELECT ` + targetColumns + ` FROM targets WHERE name IN (SELECT value FROM json_each($1, '$')) ORDER BY name`

// targetsNamed reads some targets and their families. Claims and sends read no others, so an idle target costs them nothing.
func (tx *Tx) targetsNamed(names ...string) (map[string]Target, error) {
	var wanted []string
	for _, name := range names {
		wanted = append(wanted, name, Family(name))
	}
	slices.Sort(wanted)
	wanted = slices.Compact(wanted)
	if len(wanted) == 0 {
		return map[string]Target{}, nil
	}
	if len(wanted) == 1 { // SQLite builds a temporary table for a list, which costs more than the row
		targets, err := tx.rowOfTarget(wanted[0])
		return byName(targets), err
	}
	targets, err := db.Collect(tx.sql, sqlTargetsNamed, []any{db.TextList(wanted)}, scanTarget)
	return byName(targets), err
}

// A shop with several gateways has a target for each, such as refund.stripe, so that one outage holds up no other. They
// share the tickets of their family, refund, and an operator's pause of it.

// Family is the target whose tickets a target takes: refund for refund.stripe, and any other name itself.
func Family(target string) string { return form.Family(target) }

// SeveralGateways is the address of a family that has no lane of its own.
const SeveralGateways = "several gateways"

// The outage or refusal of a shop's one gateway ends when it gets several: no probe would ever end it.
const sqlFamilyHasNoLane = `UPDATE targets SET offline_since = NULL, hold_until = 0, held_since = 0, busy = 0, missed = 0, risked = 0, paused_credential = NULL
	WHERE name = $1 AND url = '` + SeveralGateways + `'`

func (t Target) isGateway() bool { return Family(t.Name) != t.Name }

func (t Target) gatewayOf(family string) bool { return t.Name != family && Family(t.Name) == family }

func (tx *Tx) gateways(family string) ([]Target, error) {
	all, err := tx.Targets()
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(all, func(t Target) bool { return !t.gatewayOf(family) }), nil
}

// DeliveryMode is the delivery guarantee of an own effect. It decides what follows a send whose outcome is unknown.
type DeliveryMode string

// The delivery guarantees.
const (
	// ExactlyOnce is the default. A send in doubt is repeated only while the service provably remembers its key. After
	// that it is looked up, or left to a person.
	ExactlyOnce DeliveryMode = ""
	// AtLeastOnce repeats a send in doubt under the same key, however old it is, until the retry budget is spent.
	AtLeastOnce DeliveryMode = "at-least-once"
)

// atLeastOnceEffects selects the names of those effects. An own effect's name is also the type of its tickets.
const atLeastOnceEffects = `SELECT name FROM targets WHERE delivery = '` + string(AtLeastOnce) + `'`

// IsAtLeastOnce selects their tickets.
const IsAtLeastOnce = `EXISTS (` + atLeastOnceEffects + ` AND name = effect_type)`

// DeliveryOf returns the delivery mode of a ticket's effect.
func (tx *Tx) DeliveryOf(t Ticket) (DeliveryMode, error) {
	if !IsOwnEffect(t.EffectType) {
		return ExactlyOnce, nil
	}
	target, err := tx.Target(t.EffectType)
	return target.Delivery, err
}

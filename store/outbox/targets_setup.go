package outbox

import (
	"slices"
	"time"

	"comanda/store/db"
)

// TargetAddress is a target's address as a relay gives it at its start.
type TargetAddress struct {
	Name       string
	URL        string // "" makes it real without an address: it is neither simulated nor sent
	Credential string // compared with the one that was refused, never kept
	Ordered    bool   // of an own effect: within an aggregate, the tickets of all such effects go out in the order of their commits

	Keep     time.Duration // of an own effect: for how long its finished tickets stay; 0 leaves that to the file's days
	KeyTTL   time.Duration // of an own effect: for how long its service remembers a key
	LookedUp bool          // of an own effect: it has a look-up, so pruning leaves its last success

	EffectPolicy
}

// EffectPolicy is the settings of an own effect that pass from the settings to the store, the relay and the HTTP client.
// TargetAddress, config.Remote and effects.TargetConfig embed it, so a new setting is a field here and in none of them.
// Settings that were released as fields of those structs stay there.
type EffectPolicy struct {
	Delivery         DeliveryMode // refunds and stock ignore it
	NeedsExactlyOnce bool         // it has a setting, such as a lookup, beside which at-least-once is refused
	KeyFormat        string       // stands for the settings that shape its keys on the wire

	// RemembersRefusals promises that the service stores a rejection under the idempotency key. It is set only in the
	// default mode, and only where the service remembers keys.
	RemembersRefusals bool
	// UnknownStatesDone lets a 2xx be done although its state is an unknown word.
	UnknownStatesDone bool
	// ReadOnly says that its requests are GETs, so no send of it stays in doubt. Its Delivery is AtLeastOnce.
	ReadOnly bool
}

const sqlMakeReal = `INSERT INTO targets (name, mode, url) VALUES ($1, 'real', $2)
	ON CONFLICT (name) DO UPDATE SET mode = 'real', url = CASE WHEN $2 = '' THEN targets.url ELSE $2 END
	WHERE targets.mode <> 'real' OR ($2 <> '' AND targets.url <> $2)`

// MakeReal makes the marked targets real for ever: an effect that a file once sent out for real is
// never simulated. It returns the shop's targets that have an address in the file and none here; then nothing is
// marked, unless the file MayLackSettings. A target that an answer has paused goes on with another credential or address.
//
// An own effect may be missing, so that a deploy can be rolled back. It stays real, so its tickets wait for a process that has it.
func (tx *Tx) MakeReal(addresses []TargetAddress, who string) (missing []string, err error) {
	known, err := tx.Targets()
	if err != nil {
		return nil, err
	}
	mayLack, err := tx.MayLackSettings()
	if err != nil {
		return nil, err
	}
	missing = MissingAddresses(known, addresses)
	// A restored database may have lost its own effects with the settings. If the settings have any, they are not lost.
	hasOwnEffect := slices.ContainsFunc(addresses, func(m TargetAddress) bool { return IsOwnEffect(m.Name) })
	if !mayLack || hasOwnEffect {
		missing = slices.DeleteFunc(missing, IsOwnEffect)
	}
	if len(missing) > 0 {
		if !mayLack {
			return missing, nil
		}
		known = nil // so no gateway is forgotten
	}
	if err := tx.noteSettings(missing, who); err != nil {
		return nil, err
	}
	if err := tx.recordTargets(addresses, false, who); err != nil {
		return nil, err
	}
	return nil, tx.forgetGateways(known, addresses, who)
}

func (tx *Tx) recordTargets(addresses []TargetAddress, inLibrary bool, who string) error {
	for _, m := range addresses {
		if err := MakeOneReal(tx, m, who); err != nil {
			return err
		}
		if err := SetOwner(tx, m, inLibrary); err != nil {
			return err
		}
	}
	if err := tx.setDelivery(addresses, who); err != nil {
		return err
	}
	return tx.setOrdered(addresses, who)
}

// InCode is the address of a target that is a function of the running program.
const InCode = "a Go function"

// MissingAddresses lists the known targets that have an address in the file and none among addresses. A function or a workflow
// is never missed, since an older and a newer program run side by side while one replaces the other. Nor is a library's effect.
func MissingAddresses(known []Target, addresses []TargetAddress) (missing []string) {
	for _, t := range known {
		if t.isGateway() { // see forgetGateways
			continue
		}
		hasURL := t.Address != "" && t.Address != InCode && t.Address != InWorkflow
		inFile := t.Real() && hasURL && !t.inLibrary
		given := slices.ContainsFunc(addresses, func(m TargetAddress) bool { return m.Name == t.Name && m.URL != "" })
		if inFile && !given {
			missing = append(missing, t.Name)
		}
	}
	return missing
}

// A start tries an offline target at once.
const sqlProbeAtStart = `UPDATE targets SET probe_at = 0 WHERE name = $1 AND paused IS NULL AND probe_at <> 0`

// MakeOneReal is MakeReal for one target, whatever addresses the file knows.
func MakeOneReal(tx *Tx, m TargetAddress, who string) error {
	before, err := tx.Target(m.Name)
	if err != nil {
		return err
	}
	address := Address(m.Name, m.URL)
	n, err := tx.sql.Exec(sqlMakeReal, m.Name, address)
	if err != nil {
		return err
	}
	if n > 0 {
		if err := LogAs(tx, who, LogTargetReal, m.Name, address); err != nil {
			return err
		}
	}
	if _, err := tx.sql.Exec(sqlFamilyHasNoLane, m.Name); err != nil {
		return err
	}
	if _, err := tx.sql.Exec(sqlProbeAtStart, m.Name); err != nil {
		return err
	}
	if before.rateSetting != "" { // this start may bring another rate
		if err := tx.NoteHeldByRate(m.Name, ""); err != nil {
			return err
		}
	}
	hasMoved := before.url != "" && m.URL != "" && !before.IsAt(address)
	if err := tx.noteKeyLifetime(m, hasMoved); err != nil {
		return err
	}
	if hasMoved {
		return tx.leaveAddress(before, who)
	}
	if !before.pausedForOther(m.Credential) {
		return nil
	}
	return tx.resume(m.Name, who, "started with another credential", Says("other_credential"))
}

// A library, which is a program on package queue, shares its database with the appliance. Neither knows the other's settings, so
// the start of one leaves the other's targets as they are.

// InLibrary reports whether a program on package queue has set the target up.
func (t Target) InLibrary() bool { return t.inLibrary && t.Real() }

// MakeLibraryReal is MakeReal for a library. That simulates nothing, so it may lack any target.
func MakeLibraryReal(tx *Tx, addresses []TargetAddress, who string) error {
	if err := tx.recordTargets(addresses, true, who); err != nil {
		return err
	}
	mayLackSettings, err := tx.MayLackSettings()
	if err != nil {
		return err
	}
	if !mayLackSettings {
		return nil
	}
	// This may be the first start after a restore. The appliance must still be able to start without the settings that it has lost.
	known, err := tx.Targets()
	if err != nil {
		return err
	}
	return tx.noteSettings(MissingAddresses(known, addresses), who)
}

const sqlSetInLibrary = `UPDATE targets SET in_library = $2 WHERE name = $1 AND in_library <> $2`

// SetOwner records which kind of program has set up an effect or a workflow, and the retention that it wants.
func SetOwner(tx *Tx, target TargetAddress, inLibrary bool) error {
	if err := tx.sql.Do(sqlSetInLibrary, target.Name, inLibrary); err != nil {
		return err
	}
	return tx.setRetention([]TargetAddress{target})
}

const (
	sqlSetDelivery         = `UPDATE targets SET delivery = $2 WHERE name = $1 AND delivery <> $2`
	sqlSetNeedsExactlyOnce = `UPDATE targets SET needs_exactly_once = $2 WHERE name = $1 AND needs_exactly_once <> $2`
)

// setDelivery records the effects' delivery modes, for the acts of processes that have no settings.
func (tx *Tx) setDelivery(effects []TargetAddress, who string) error {
	for _, e := range effects {
		if !IsOwnEffect(e.Name) {
			continue
		}
		if err := tx.sql.Do(sqlSetNeedsExactlyOnce, e.Name, e.NeedsExactlyOnce); err != nil {
			return err
		}
		changed, err := tx.sql.Exec(sqlSetDelivery, e.Name, string(e.Delivery))
		if err != nil {
			return err
		}
		if changed == 0 {
			continue
		}
		code := LogTargetExactlyOnce
		if e.Delivery == AtLeastOnce {
			code = LogTargetAtLeastOnce
		}
		if err := LogAs(tx, who, code, e.Name, ""); err != nil {
			return err
		}
	}
	return nil
}

const (
	sqlSetEffectRetention = `INSERT INTO effect_retention (effect_type, keep_ms, looked_up) VALUES ($1, $2, $3)
	ON CONFLICT (effect_type) DO UPDATE SET keep_ms = excluded.keep_ms, looked_up = excluded.looked_up
	WHERE effect_retention.keep_ms <> excluded.keep_ms OR effect_retention.looked_up <> excluded.looked_up`
	sqlDropEffectRetention = `DELETE FROM effect_retention WHERE effect_type = $1`
)

// setRetention records the own effects' settings that pruning needs, since a process without them may be the one that prunes.
func (tx *Tx) setRetention(effects []TargetAddress) error {
	for _, e := range effects {
		var err error
		switch {
		case !IsOwnEffect(e.Name):
		case e.Keep == 0 && !e.LookedUp:
			_, err = tx.sql.Exec(sqlDropEffectRetention, e.Name)
		default:
			_, err = tx.sql.Exec(sqlSetEffectRetention, e.Name, e.Keep.Milliseconds(), e.LookedUp)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

const sqlForgetTarget = `DELETE FROM targets WHERE name = $1`

// forgetGateways removes the gateways that a start no longer names. Their family stays real, so their tickets go to
// another gateway that serves them, or to review.
func (tx *Tx) forgetGateways(known []Target, given []TargetAddress, who string) error {
	for _, t := range known {
		stillNamed := slices.ContainsFunc(given, func(m TargetAddress) bool { return m.Name == t.Name })
		if !t.isGateway() || stillNamed {
			continue
		}
		if _, err := tx.sql.Exec(sqlForgetTarget, t.Name); err != nil {
			return err
		}
		if t.pausedByOperator() { // its tickets must not go out under another name
			if err := tx.PauseTarget(Family(t.Name), who, t.Name+" was paused when it left the settings"); err != nil {
				return err
			}
		}
		if err := LogAs(tx, who, LogTargetRemoved, t.Name, t.Address); err != nil {
			return err
		}
	}
	return nil
}

const sqlTargetLocal = `UPDATE targets SET mode = 'lab', url = '', paused = NULL, paused_at = NULL, paused_why = '', paused_cause = '', paused_cause_args = '',
	paused_credential = NULL, probe_at = 0, hold_until = 0, offline_since = NULL, proven_url = '', missed = 0, risked = 0, held_since = 0, busy = 0,
	delivery = '' WHERE name = $1 AND mode = 'real'`

// TargetLocal undoes MakeReal: from now on the effect is simulated. False means that it was not real.
func (tx *Tx) TargetLocal(name, who string) (bool, error) {
	before, err := tx.Target(name)
	if err != nil {
		return false, err
	}
	n, err := tx.sql.Exec(sqlTargetLocal, name)
	if err != nil {
		return false, err
	}
	if n == 0 {
		return false, nil
	}
	if before.Address == InWorkflow { // a run is never simulated, so its tickets are of an unknown type from now on
		tx.wake = true
		return true, LogAs(tx, who, LogTargetRemoved, name, InWorkflow)
	}
	gateways, err := tx.gateways(name)
	if err != nil {
		return false, err
	}
	if err := tx.forgetGateways(gateways, nil, who); err != nil {
		return false, err
	}
	tx.wake = true
	return true, tx.LogAct(OperatorAction{Who: who, Code: LogTargetLocal, Subject: name,
		Detail: "from now on its effects are simulated in this file", Args: Says("simulated")})
}

// By operator_log_subject.
const sqlMadeLocal = `SELECT name FROM targets WHERE mode = 'lab' AND EXISTS (SELECT 1 FROM operator_log WHERE subject = name AND act = '` + string(LogTargetLocal) + `')`

// MadeLocal names the targets that are simulated because an operator said so.
func (tx *Tx) MadeLocal() ([]string, error) {
	return db.Collect(tx.sql, sqlMadeLocal, nil, db.ScanText)
}

// LabSubject is the subject of LogMadeLab.
const LabSubject = "database"

// MakeLab makes a throwaway file, such as a private copy of a shop's, one that sends nothing: every target is local, and
// nothing is paused. Its refunds are simulated even beside a source.
func (tx *Tx) MakeLab(who string) error {
	if err := LogAs(tx, who, LogMadeLab, LabSubject, ""); err != nil {
		return err
	}
	if _, err := tx.sql.Exec(sqlNoHome); err != nil { // it runs on any machine
		return err
	}
	targets, err := tx.Targets()
	if err != nil {
		return err
	}
	for _, t := range targets {
		if _, err := tx.TargetLocal(t.Name, who); err != nil {
			return err
		}
		if err := tx.ResumeTarget(t.Name, who); err != nil {
			return err
		}
	}
	return tx.Pause(false, who)
}

package outbox

import (
	"maps"
	"slices"
	"time"

	"comanda/store/db"
	"comanda/store/outbox/blame"
)

// Target is where the effects of one key prefix go, as the file knows it.
type Target struct {
	Name         string  `json:"name"`
	Mode         string  `json:"mode"`    // "lab": a row in this file; "real": a request to an address
	Address      string  `json:"address"` // without a secret path: see Redact, and compare with IsAt
	Paused       *string `json:"paused"`  // "operator" or "answer"; nil when it is not
	PausedAt     *int64  `json:"paused_at"`
	PausedWhy    string  `json:"paused_why"`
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
	suspect                int64 // a ticket: see suspect.go
	suspicion              blame.Suspicion
	familyPaused           bool // set by AllTargets and TargetInFamily
}

// Real reports whether this file sends the target's effects out for real.
func (t Target) Real() bool { return t.Mode == "real" }

// AtMostOnce reports whether it is an own effect whose requests are never repeated while their outcome is unknown.
func (t Target) AtMostOnce() bool { return t.honoursNoKeys && IsOwnEffect(t.Name) }

// WhyPaused is PausedWhy with its cause.
func (t Target) WhyPaused() Reason { return Reason{t.PausedWhy, t.pausedCause} }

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
	err := scan(&t.Name, &t.Mode, &t.url, &t.Paused, &t.PausedAt, &t.PausedWhy, &t.ProbeAt, &t.HoldUntil, &t.OfflineSince, &t.provenURL, &t.credential,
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
	t.PausedWhy = Redact(t.Name, t.url, t.PausedWhy)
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

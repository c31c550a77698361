package login

import "comanda/store/db"

// A PIN has so few digits that no rate of tries is slow enough. Each wrong try adds to a penalty that time does not lessen,
// and ten of them lock the PIN until the owner sets it again. So that typing errors don't add up over the years, twenty right
// tries take one wrong try back. A right try must not take back more: a cashier could then guess freely between two
// approvals of the owner.
const (
	pinTries     = 10
	wrongPenalty = 20
	rightCredit  = 1
	// mostPenalty is the largest penalty that leaves a try.
	mostPenalty = (pinTries - 1) * wrongPenalty
)

// The actions under which the operator log has changes of PINs and rights. A restore looks for them.
const (
	PINSet     = "PIN set"
	PINRemoved = "PIN removed"
	RightsSet  = "rights set"
)

const (
	sqlSetPIN = `UPDATE accounts SET pin = $2, pin_penalty = 0 WHERE name = $1 AND role IN ('operate', 'cashier')`
	// Those that the user's PIN has opened.
	sqlEndPINSessions = `DELETE FROM sessions WHERE account = $1 AND switched_from <> ''`
	sqlEndApprovals   = `DELETE FROM approvals WHERE approver = $1`
)

// SetPIN gives a user who may sell a PIN, as an argon2id hash, or with "" takes it away. It ends a lock, and the sessions
// and approvals that the former PIN has given. False means that there is no such user.
func (tx *Tx) SetPIN(name, hash, who string) (bool, error) {
	n, err := tx.sql.Exec(sqlSetPIN, name, hash)
	if err != nil {
		return false, err
	}
	if n == 0 {
		return false, nil
	}
	if err := tx.endUsesOfPIN(name); err != nil {
		return false, err
	}
	action := PINSet
	if hash == "" {
		action = PINRemoved
	}
	return true, tx.Log(who, action, "account "+name, "")
}

func (tx *Tx) endUsesOfPIN(name string) error {
	if _, err := tx.sql.Exec(sqlEndPINSessions, name); err != nil {
		return err
	}
	_, err := tx.sql.Exec(sqlEndApprovals, name)
	return err
}

const (
	sqlDropPIN = `UPDATE accounts SET pin = '', pin_penalty = 0 WHERE name = $1`
	// Those that began with the user's password, and were then switched to another user.
	sqlEndSwitchedSessions = `DELETE FROM sessions WHERE switched_from = $1`
)

// endTillAccess follows a new password or role, and a removal. The owner may mean to shut a person out by it, and a cashier's
// PIN must not become one that approves. So the PIN goes, and so do the sessions that came from the user's logins.
func (tx *Tx) endTillAccess(name string) error {
	if _, err := tx.sql.Exec(sqlDropPIN, name); err != nil {
		return err
	}
	if _, err := tx.sql.Exec(sqlEndSwitchedSessions, name); err != nil {
		return err
	}
	return tx.endUsesOfPIN(name)
}

// PINTry is a try at a user's PIN.
type PINTry struct {
	User     string
	Hash     string // to compare with; "" if the user has no PIN that serves, or it is locked
	IsLocked bool
	Left     int64 // tries after this one, if it is wrong
}

const (
	sqlPIN       = `SELECT pin, pin_penalty, role FROM accounts WHERE name = $1`
	sqlChargePIN = `UPDATE accounts SET pin_penalty = pin_penalty + $2 WHERE name = $1`
)

// ChargePIN counts a try as wrong before it is checked, so that neither parallel tries nor a crash give one for free.
// SwitchSession and Approve take the charge back. With ofOwner, only the PIN of a user with the role operate serves.
func (tx *Tx) ChargePIN(name string, ofOwner bool) (PINTry, error) {
	try := PINTry{User: name}
	var hash, role string
	var penalty int64
	if _, err := tx.sql.Find(sqlPIN, []any{name}, &hash, &penalty, &role); err != nil {
		return try, err
	}
	serves := role == RoleOperate || (role == RoleCashier && !ofOwner)
	if hash == "" || !serves {
		return try, nil
	}
	if penalty > mostPenalty {
		try.IsLocked = true
		return try, nil
	}
	try.Hash = hash
	try.Left = (mostPenalty - penalty) / wrongPenalty
	_, err := tx.sql.Exec(sqlChargePIN, name, wrongPenalty)
	return try, err
}

const sqlForgivePIN = `UPDATE accounts SET pin_penalty = max(0, pin_penalty - $3) WHERE name = $1 AND pin = $2 AND pin <> ''`

// forgivePIN takes back the charge of a try that was right. False means that the user has another PIN by now, or none.
func (tx *Tx) forgivePIN(try PINTry) (bool, error) {
	n, err := tx.sql.Exec(sqlForgivePIN, try.User, try.Hash, wrongPenalty+rightCredit)
	return n > 0, err
}

// The row keeps its id and its age, so the session ends when its login would have.
const sqlSwitchSession = `UPDATE sessions SET secret = $2, account = $3,
	switched_from = CASE switched_from WHEN '' THEN account ELSE switched_from END WHERE id = $1`

// SwitchSession hands the session with the secret from to the user of a right try, under the secret to. From then on it has
// the role cashier, even for an owner. False means that the session has ended or may not sell, or that the PIN has
// changed.
func (tx *Tx) SwitchSession(from, to [32]byte, right PINTry, who string) (bool, error) {
	isCurrent, err := tx.forgivePIN(right)
	if err != nil {
		return false, err
	}
	if !isCurrent {
		return false, nil
	}
	s, _, err := tx.Session(from)
	if err != nil {
		return false, err
	}
	if s.Role != RoleOperate && s.Role != RoleCashier {
		return false, nil
	}
	if _, err := tx.sql.Exec(sqlSwitchSession, s.ID, to[:], right.User); err != nil {
		return false, err
	}
	return true, tx.Log(who, "switched by PIN", "account "+right.User, "")
}

const sqlLockedPINs = `SELECT name FROM accounts WHERE pin_penalty > $1 ORDER BY name`

// LockedPINs lists the users whose PIN is locked.
func LockedPINs(tx *Tx) ([]string, error) {
	return db.Collect(tx.sql, sqlLockedPINs, []any{mostPenalty}, db.ScanText)
}

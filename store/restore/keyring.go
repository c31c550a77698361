package restore

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/login"
	"comanda/store/outbox"
)

// keyring is who may enter one file, and how that came about.
type keyring struct {
	users    table[user]
	tokens   table[token]
	boxes    table[string]
	sessions map[string]int64    // the id of each secret
	changes  map[string][]change // by subject, oldest first
	hasLog   bool                // changes lacks nothing

	tillAccess map[till.Cashier]login.TillAccess // empty for a file from before PINs and rights
}

// table is rows by their names.
type table[T comparable] struct {
	rows  map[string]T
	whole bool // it was read to its end, so a name that it lacks does not exist
}

// The limits of a user or a token are its column, and its role is as it is stored.
type user struct{ role, password, limits string }

type token struct {
	role         string
	secret       [32]byte
	holdsRefunds bool
	limits       string
}

// change is a line of the operator log. Its id would differ between two files that have gone separate ways.
type change struct {
	at             int64
	action, detail string
}

// How package handlers/ops/whole logs a new recovery key. The detail is its public half.
const (
	keySubject                   = "recovery key"
	keyMade    outbox.ActionCode = "backup.key_made"
)

// The lines of package login have no codes of their own, in this release or an earlier one. Their actions never change.
const (
	userRemoved  = "account removed"
	tokenRevoked = "token revoked"
)

const (
	sqlUsers  = `SELECT name, role, password, limits FROM accounts`
	sqlTokens = `SELECT name, role, secret, hold_refunds = 1, limits FROM tokens`
	// For a file from before the column limits.
	sqlOlderUsers  = `SELECT name, role, password, '' FROM accounts`
	sqlOlderTokens = `SELECT name, role, secret, hold_refunds = 1, '' FROM tokens`
	sqlKnowsLimits = `SELECT limits FROM accounts LIMIT 0`

	sqlSessions   = `SELECT id, secret FROM sessions`
	sqlTillAccess = `SELECT FALSE, name, pin, pin_penalty, rights FROM accounts UNION ALL SELECT TRUE, name, '', 0, rights FROM tokens`
	// By operator_log_subject.
	sqlAccessChanges = `SELECT subject, at, action, detail FROM operator_log
	WHERE (subject > 'account ' AND subject < 'account!' AND action IN ('password set', 'role set', '` + userRemoved + `'))
		OR (subject > 'token ' AND subject < 'token!' AND action IN ('token added', '` + tokenRevoked + `'))
		OR (subject > 'box ' AND subject < 'box!' AND action IN ('token added', '` + tokenRevoked + `'))
		OR (subject > 'account ' AND subject < 'account!' AND action IN ('` + login.PINSet + `', '` + login.PINRemoved + `', '` + login.RightsSet + `'))
		OR (subject > 'token ' AND subject < 'token!' AND action = '` + login.RightsSet + `')
		OR subject IN ('` + login.LocalLoginSubject + `', '` + login.ClosedSubject + `')
		OR (subject = '` + keySubject + `' AND action = 'made') ORDER BY id`
)

var (
	userRoles  = []string{login.RoleView, login.RoleOperate, login.RoleCashier}
	tokenRoles = append([]string{login.RoleSend, login.RoleMetrics}, userRoles...)
)

// errSpoiltRow ends the reading of a table whose damaged page still gives rows. The restored file would refuse them.
var errSpoiltRow = errors.New("a user or a token is spoilt")

// eachRow runs a query on one of the two files.
type eachRow func(text string, row func(scan func(...any) error) error) error

// readKeyring reads all that it can, since one damaged table does not keep the others from being read.
func readKeyring(each eachRow) (keyring, error) {
	k := keyring{sessions: map[string]int64{}, changes: map[string][]change{}}
	k.users.rows, k.tokens.rows = map[string]user{}, map[string]token{}
	users, tokens := sqlUsers, sqlTokens
	if err := each(sqlKnowsLimits, func(func(...any) error) error { return nil }); err != nil {
		users, tokens = sqlOlderUsers, sqlOlderTokens
	}
	usersErr := each(users, func(scan func(...any) error) error {
		var name string
		var u user
		if err := scan(&name, &u.role, &u.password, &u.limits); err != nil {
			return err
		}
		if !slices.Contains(userRoles, u.role) || !strings.HasPrefix(u.password, "$argon2id$") {
			return errSpoiltRow
		}
		if !areWholeLimits(u.limits) || login.HasLimitedMark(u.password) != (u.limits != "") {
			return errSpoiltRow
		}
		k.users.rows[name] = u
		return nil
	})
	tokensErr := each(tokens, func(scan func(...any) error) error {
		var name string
		var secret []byte
		var t token
		if err := scan(&name, &t.role, &secret, &t.holdsRefunds, &t.limits); err != nil {
			return err
		}
		if !slices.Contains(tokenRoles, t.role) || len(secret) != len(t.secret) || !areWholeLimits(t.limits) {
			return errSpoiltRow
		}
		t.secret = [32]byte(secret)
		k.tokens.rows[name] = t
		return nil
	})
	sessionsErr := each(sqlSessions, func(scan func(...any) error) error {
		var id int64
		var secret []byte
		if err := scan(&id, &secret); err != nil {
			return err
		}
		k.sessions[string(secret)] = id
		return nil
	})
	k.tillAccess = map[till.Cashier]login.TillAccess{}
	tillErr := each(sqlTillAccess, func(scan func(...any) error) error {
		var c till.Cashier
		var a login.TillAccess
		if err := scan(&c.IsToken, &c.Name, &a.PIN, &a.PINPenalty, &a.Rights); err != nil {
			return err
		}
		isWholePIN := a.PIN == "" || strings.HasPrefix(a.PIN, "$argon2id$")
		areWholeRights := a.Rights == "" || json.Unmarshal([]byte(a.Rights), new(till.Rights)) == nil
		if !isWholePIN || !areWholeRights {
			return errSpoiltRow
		}
		k.tillAccess[c] = a
		return nil
	})
	logErr := each(sqlAccessChanges, func(scan func(...any) error) error {
		var subject string
		var c change
		if err := scan(&subject, &c.at, &c.action, &c.detail); err != nil {
			return err
		}
		k.changes[subject] = append(k.changes[subject], c)
		return nil
	})
	k.users.whole, k.tokens.whole, k.hasLog = usersErr == nil, tokensErr == nil, logErr == nil
	boxesErr := k.readBoxes(each)
	return k, errors.Join(usersErr, tokensErr, sessionsErr, tillErr, logErr, boxesErr)
}

func areWholeLimits(column string) bool {
	_, err := login.ReadLimits(column)
	return err == nil
}

// readReplacedKeyring returns the zero value, which vouches for nobody, for the path "" and for a file beyond reading.
func readReplacedKeyring(ctx context.Context, path string) (k keyring) {
	if path == "" {
		return k
	}
	_ = db.InspectRemains(ctx, path, func(conn *sql.Conn) error {
		f := replacedFile{ctx: ctx, conn: conn}
		each := func(text string, row func(scan func(...any) error) error) error { return f.each(text, nil, row) }
		k, _ = readKeyring(each)
		if !holdsByDefault(each) {
			k.holdRefunds()
		}
		return nil
	})
	return k
}

const sqlHoldsByDefault = `SELECT 1 FROM schema_steps WHERE version >= 106 LIMIT 1`

// holdsByDefault reports whether a file is known to have migration 106. Only there is a send token that holds no refunds
// its owner's choice.
func holdsByDefault(each eachRow) (found bool) {
	err := each(sqlHoldsByDefault, func(func(...any) error) error {
		found = true
		return nil
	})
	return found && err == nil
}

// holdRefunds does to the tokens what migration 106 does.
func (k keyring) holdRefunds() {
	for name, t := range k.tokens.rows {
		t.holdsRefunds = t.role == login.RoleSend
		k.tokens.rows[name] = t
	}
}

// endedAfter reports whether the log ends with a removal of the subject that another file does not know of.
func (k keyring) endedAfter(subject string, other keyring) bool {
	changes := k.changes[subject]
	if len(changes) == 0 {
		return false
	}
	last := changes[len(changes)-1]
	ended := last.action == userRemoved || last.action == tokenRevoked
	return ended && !slices.Contains(other.changes[subject], last)
}

// hadSecret is login.LocalLogin.HadSecret, as far as the file could be read.
func (k keyring) hadSecret() bool {
	for subject := range k.changes {
		if subject != login.LocalLoginSubject && subject != keySubject && !strings.HasPrefix(subject, "box ") {
			return true
		}
	}
	return len(k.users.rows)+len(k.tokens.rows) > 0
}

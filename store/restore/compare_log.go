package restore

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"comanda/store/db"
	"comanda/store/login"
	"comanda/store/outbox"
)

// Each line that a person has added to the operator log since the backup is a difference. A new kind of line is listed unless
// it is named here, and loses its detail unless that is known to be impersonal.

// programAuthors are the names under which comanda logs what it does by itself, or on a web shop's word.
var programAuthors = []string{"start", "relay", "upkeep", "comanda", "failover", "shop", "demo", outbox.ClockWho, outbox.RestoreWho}

// The lines without a code are known by their actions, which never change.
var (
	// KeepAccess carries these over.
	accessActions = []string{"password set", "role set", userRemoved, "token added", tokenRevoked, login.PINSet, login.PINRemoved, login.RightsSet,
		"chosen", "secret noted", "logout", "session ended"}
	// These have changed nothing that could be lost.
	routineActions = []string{"login", "logins refused", "wrong PIN", "switched by PIN", "code accepted", "backup requested", "settings tested", "drawer tested"}
	// These belong to an earlier restore or repair, whose steps this one asks for anew.
	recoveryActions = []string{"epoch begun", "epoch caught up", "old box off", "older copy confirmed", "move confirmed", "loss accepted", "file repaired",
		"difference dismissed", "differences dismissed"}

	impersonalActions = []string{"letterhead set", "credit mode", "credit import", "credit payment", "credit payment undone", "credit charge",
		"limit for new customers set", "cash step set", "printer set", "printer removed", "pruning set", "settings changed"}
)

// familyOf is the start of a code, such as "backup".
func familyOf(code outbox.ActionCode) string {
	family, _, _ := strings.Cut(string(code), ".")
	return family
}

func isListed(line outbox.KnownAct) bool {
	switch {
	case slices.Contains(programAuthors, line.Who):
		return false
	case line.Code == outbox.LogOther:
		return !slices.Contains(accessActions, line.Action) && !slices.Contains(routineActions, line.Action) && !slices.Contains(recoveryActions, line.Action)
	case line.Code == outbox.LogCreditSet:
		return line.Subject != outbox.Forgotten
	case line.Code == outbox.LogShopNamed: // under a person's name, only KeepLineage logs it
		return false
	}
	return !slices.Contains([]string{"backup", "restore", "repair", "settings"}, familyOf(line.Code))
}

// impersonal takes the free words out of a line, and puts a customer's id where forgetting finds it.
func impersonal(line outbox.KnownAct) outbox.KnownAct {
	keepsDetail := slices.Contains([]string{"article", "set_up"}, familyOf(line.Code)) || slices.Contains(impersonalActions, line.Action)
	if !keepsDetail {
		line.Detail, line.Args = "", ""
	}
	if line.Code == outbox.LogCreditSet {
		line.CustomerID, line.Subject = line.Subject, ""
	}
	return line
}

const (
	// By operator_log_acts, which leaves out the added tickets: those are compared by their keys.
	sqlReplacedLog = `SELECT id, at, who, action, act, subject, detail, act_args FROM operator_log WHERE act <> 'ticket' ORDER BY id DESC`
	sqlHasLine     = `SELECT 1 FROM operator_log WHERE id = $1 AND at = $2 AND who = $3 AND action = $4`
)

func (c *comparison) hasLine(line outbox.KnownAct) (bool, error) {
	return c.tx.sql.Find(sqlHasLine, []any{line.Line, line.At, line.Who, line.Action}, new(int))
}

// operatorLog reads back to the newest listed line that both files have. No clock is trusted, and the log is append-only.
func (c *comparison) operatorLog() error {
	if err := c.dropRestoredActs(); err != nil {
		return err
	}
	var lost []outbox.KnownAct
	readErr := c.replaced.each(sqlReplacedLog, nil, func(scan func(...any) error) error {
		var line outbox.KnownAct
		err := scan(&line.Line, &line.At, &line.Who, &line.Action, (*string)(&line.Code), &line.Subject, &line.Detail, (*string)(&line.Args))
		if err != nil {
			return err
		}
		if !isListed(line) {
			return nil
		}
		isShared, err := c.hasLine(line)
		if err != nil {
			return err
		}
		if isShared {
			return db.ErrEnough
		}
		lost = append(lost, impersonal(line))
		return nil
	})
	if errors.Is(readErr, db.ErrEnough) {
		readErr = nil
	}

	for _, line := range slices.Backward(lost) {
		line.Subject = c.subjectByKey(line)
		c.addKnown(outbox.OfAct, "", fmt.Sprint(line.At, ".", line.Line), line)
	}
	return readErr
}

// dropRestoredActs drops the inherited acts that this backup has, since it is newer than the one that was restored before.
func (c *comparison) dropRestoredActs() (err error) {
	c.found = slices.DeleteFunc(c.found, func(d outbox.Difference) bool {
		if d.Kind != outbox.OfAct {
			return false
		}
		var line outbox.KnownAct
		_ = json.Unmarshal(d.Known, &line) // a damaged one matches no line, and stays
		isRestored, lookupErr := c.hasLine(line)
		err = cmp.Or(err, lookupErr)
		return isRestored
	})
	return err
}

const sqlReplacedKey = `SELECT idempotency_key FROM outbox WHERE id = CAST($1 AS BIGINT)`

// subjectByKey names a ticket or a run by its key, since the restored file may give its number to another.
func (c *comparison) subjectByKey(line outbox.KnownAct) string {
	noun, number, _ := strings.Cut(line.Subject, " ")
	hasNumber := noun == familyOf(line.Code) || line.Action == "run rerun"
	if !hasNumber || (noun != "ticket" && noun != "run") {
		return line.Subject
	}
	var key string
	if err := c.replaced.conn.QueryRowContext(c.replaced.ctx, sqlReplacedKey, number).Scan(&key); err != nil {
		return line.Subject // it was pruned, or its page is damaged
	}
	return noun + " " + key
}

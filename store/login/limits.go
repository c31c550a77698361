package login

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// RoleLimited is the role of a user or a token with Limits.
//
// It is never stored. The row has the weakest role of its table, the password's hash has a mark, and package access hashes
// the keys of tokens and sessions in another way. That role and those hashes are kept because they are stored data: with
// another form, the limited users and tokens of existing databases could no longer log in.
const RoleLimited = "limited"

// Limits are all that a limited user or token may add.
type Limits struct {
	Tickets []string `json:"tickets,omitempty"` // effects and workflows
	Signals []string `json:"signals,omitempty"`
}

// AllowsTicket reports whether tickets of a type may be added, and the runs of such a workflow cancelled. Nil allows all.
func (l *Limits) AllowsTicket(ticketType string) bool {
	return l == nil || slices.Contains(l.Tickets, ticketType)
}

// AllowsSignal reports whether the signal with a name may be sent. Nil allows all.
func (l *Limits) AllowsSignal(name string) bool { return l == nil || slices.Contains(l.Signals, name) }

// String is like "tickets checkout, mail; signals payment".
func (l Limits) String() string {
	var parts []string
	if len(l.Tickets) > 0 {
		parts = append(parts, "tickets "+strings.Join(l.Tickets, ", "))
	}
	if len(l.Signals) > 0 {
		parts = append(parts, "signals "+strings.Join(l.Signals, ", "))
	}
	return strings.Join(parts, "; ")
}

// SQLRole is the role of a row of accounts or tokens.
const SQLRole = `CASE limits WHEN '' THEN role ELSE '` + RoleLimited + `' END`

// limitsColumn is "" for nil.
func limitsColumn(l *Limits) string {
	if l == nil {
		return ""
	}
	text, _ := json.Marshal(l) // texts always can be
	return string(text)
}

// ReadLimits reads the column limits. It returns nil for "".
func ReadLimits(column string) (*Limits, error) {
	if column == "" {
		return nil, nil
	}
	var l Limits
	if err := json.Unmarshal([]byte(column), &l); err != nil {
		return nil, fmt.Errorf("read the limits of a user or a token: %w", err)
	}
	return &l, nil
}

// The beginnings of a password's hash.
const (
	plainHash   = "$argon2id$"
	limitedHash = plainHash + "limited$"
)

// HasLimitedMark reports whether a stored password is a limited user's.
func HasLimitedMark(password string) bool { return strings.HasPrefix(password, limitedHash) }

// PasswordHash is the account's password as a PHC string.
func (a Account) PasswordHash() string { return strings.Replace(a.Password, limitedHash, plainHash, 1) }

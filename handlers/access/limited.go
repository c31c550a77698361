package access

import (
	"crypto/rand"
	"crypto/sha256"
	"net/http"
	"strings"

	"comanda/store/login"
)

// limitedMark begins the key of a limited user's session, and follows tokenPrefix in a limited token.
const limitedMark = "limited_"

func isLimitedKey(key string) bool {
	return strings.HasPrefix(strings.TrimPrefix(key, tokenPrefix), limitedMark)
}

// secretOf is what the database keeps of a token or of a session's key. For a limited login it is the hash of a text that no
// header or cookie can hold. That is kept because such hashes are stored data: see login.RoleLimited.
func secretOf(key string) [32]byte {
	if isLimitedKey(key) {
		key = "\x00" + key
	}
	return sha256.Sum256([]byte(key))
}

// NewLimitedToken is NewToken for a token with login.Limits.
func NewLimitedToken() (token string, secret [32]byte) {
	token = tokenPrefix + limitedMark + rand.Text() + rand.Text()
	return token, secretOf(token)
}

// OverLimits refuses a limited visitor. A handler of a route with ForLimited returns it too.
func (v Visitor) OverLimits() *Refusal {
	return &Refusal{Status: http.StatusForbidden, Name: Forbidden, Detail: "this login is limited to " + v.Limits.String() +
		": it may add those, read their runs, and cancel a run whose start ticket exists and has one of these types"}
}

// ForLimited opens a route to limited visitors. Its handler must check their limits.
func ForLimited(r Route) Route {
	r.forLimited = true
	return r
}

// IsLimited reports whether the visitor may only do what its Limits name.
func (v Visitor) IsLimited() bool { return v.Role == login.RoleLimited }

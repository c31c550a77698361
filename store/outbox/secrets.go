package outbox

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"comanda/store/db"
)

// Secrets stay out of the rows that pages and receipts print. A target's URL is stored with digests in place of its secret parts,
// the URL of a frozen request is encrypted, and a ticket's personal data is stored apart.

// Address is how a target's URL is stored and compared: its query, and its path if Redact calls that secret, are replaced by
// digests. An address that has this form already stays as it is.
func Address(target, raw string) string {
	address := withQueryDigest(raw)
	origin, path := splitAddress(address)
	if !HasSecretPath(target, address) {
		return address
	}
	sum := sha256.Sum256([]byte(path))
	return fmt.Sprintf("%s/…%x%s", origin, sum[:16], address[len(origin+path):])
}

// HasSecretPath reports whether an address has a path that must not be stored.
func HasSecretPath(target, address string) bool {
	origin, path := splitAddress(address)
	return origin != "" && !pathDigest.MatchString(path) && isSecret(IsOwnEffect(target), path)
}

var (
	pathDigest  = regexp.MustCompile(`^/…[0-9a-f]{32}$`)
	queryDigest = regexp.MustCompile(`^…[0-9a-f]{8}$`)
)

// withQueryDigest is the form in which earlier releases stored an address. Their rows match only while it stays the same.
func withQueryDigest(raw string) string {
	u, err := url.Parse(raw)
	if err != nil {
		return raw
	}
	if u.RawQuery == "" || queryDigest.MatchString(u.RawQuery) {
		return raw
	}
	sum := sha256.Sum256([]byte(u.RawQuery))
	u.RawQuery = ""
	return fmt.Sprintf("%s?…%x", u, sum[:4])
}

// FrozenFor is the address for which a ticket with a detail was last frozen, or ”.
const FrozenFor = `CASE WHEN detail <> '' AND json_valid(wire_head) THEN coalesce(json_extract(wire_head, '$.for'), '') ELSE '' END`

var (
	pathInText = regexp.MustCompile(`(https?://[^\s/?"<>]+|\B)(/[^\s?"<>()]*[^\s?"<>()'.,:;])`)
	// Words, versions, dates and placeholders, as the paths of vendors' APIs have them.
	plainSegment = regexp.MustCompile(`^(|[a-z]{1,15}([-_.][a-z]{1,15})*|v?\d{1,3}(\.\d)?|\d{4}(-\d\d){1,2}|(\{|%7B)[\w.]+(\}|%7D)(\.json)?)$`)
)

// shortestSecret is how long a segment of a path must be to be looked for on its own. Shorter ones would blank out numbers.
const shortestSecret = 8

// Redact writes /… for the secret paths in a text about an effect: in the effect's address, in others at its host, and where
// an answer repeats the path. effect is a target's name or a ticket's type, and address is "" if it is not known.
//
// The path of a shop's own effect is always secret, since that of a chat or a workflow is its only key. That of a refund or a
// warehouse is secret if it names a hook, or has more than plain words.
func Redact(effect, address, text string) string {
	if text == "" {
		return ""
	}
	own := IsOwnEffect(effect)
	origin, path := splitAddress(address)
	secret := isSecret(own, path)
	if secret && origin != "" {
		text = strings.ReplaceAll(text, origin+path, origin+"/…")
	}
	text = replacePaths(text, func(found string) string {
		at, p := splitAddress(found)
		repeats := secret && (strings.HasPrefix(p, path) || strings.HasPrefix(path, strings.TrimSuffix(p, "…")))
		mayBeItsHost := own || origin == "" || at == origin
		anotherSecret := at != "" && mayBeItsHost && isSecret(own, p)
		if repeats || anotherSecret {
			return at + "/…"
		}
		return found
	})
	for segment := range strings.SplitSeq(path, "/") {
		if secret && len(segment) >= shortestSecret && !plainSegment.MatchString(segment) {
			text = strings.ReplaceAll(text, segment, "…")
		}
	}
	return text
}

// replacePaths replaces each match of pathInText. Every reply comes through here, and most have no path.
func replacePaths(text string, replace func(found string) string) string {
	if !strings.Contains(text, "/") {
		return text
	}
	return pathInText.ReplaceAllStringFunc(text, replace)
}

// splitAddress returns an address's scheme with its host, and its path, as they are written.
func splitAddress(address string) (origin, path string) {
	address, _, _ = strings.Cut(address, "?")
	scheme, rest, whole := strings.Cut(address, "://")
	if !whole || strings.HasPrefix(address, "/") {
		return "", address[strings.IndexByte(address+"/", '/'):]
	}
	host, _, _ := strings.Cut(rest, "/")
	return scheme + "://" + host, rest[len(host):]
}

func isSecret(own bool, path string) bool {
	return len(path) > 1 && (own || strings.Contains(path, "hook") ||
		slices.ContainsFunc(strings.Split(path, "/"), func(segment string) bool { return !plainSegment.MatchString(segment) }))
}

// A request's path mixes its target's secret with the ticket's values, and every retry needs it whole. So it is stored
// encrypted, with a key that is derived from the target's address. Only a relay that is given that address can read it.

// encryptedMark stands between the host and the encrypted path.
const encryptedMark = "/…"

var errRequestURL = errors.New("the stored request's URL does not belong to its effect's address")

// storedHead is the column wire_head of a request to a target at targetURL.
func storedHead(r Request, target, targetURL string) string {
	r.URL = EncryptURL(r.URL, target, targetURL)
	head, _ := json.Marshal(r) // texts always can be
	return string(head)
}

// EncryptURL is a request's URL as it is stored. It stays as it is if the path of targetURL is no secret.
func EncryptURL(requestURL, target, targetURL string) string {
	address := withQueryDigest(targetURL)
	if requestURL == "" || !HasSecretPath(target, address) {
		return requestURL
	}
	origin, path := splitAddress(requestURL)
	aead := pathCipher(address)
	nonce := derive(address, "nonce "+path)[:aead.NonceSize()] // not random, so that the same request has the same head
	return origin + encryptedMark + base64.RawURLEncoding.EncodeToString(aead.Seal(nonce, nonce, []byte(path), nil))
}

// decryptURL undoes EncryptURL.
func decryptURL(stored, targetURL string) (string, error) {
	origin, encoded, isEncrypted := strings.Cut(stored, encryptedMark)
	if !isEncrypted {
		return stored, nil
	}
	sealed, err := base64.RawURLEncoding.DecodeString(encoded)
	if err != nil {
		return "", errRequestURL
	}
	aead := pathCipher(withQueryDigest(targetURL))
	nonceSize := aead.NonceSize()
	if len(sealed) < nonceSize {
		return "", errRequestURL
	}
	path, err := aead.Open(nil, sealed[:nonceSize], sealed[nonceSize:], nil)
	if err != nil {
		return "", errRequestURL
	}
	return origin + string(path), nil
}

func pathCipher(address string) cipher.AEAD {
	block, _ := aes.NewCipher(derive(address, "key")) // 32 bytes are a valid key
	aead, _ := cipher.NewGCM(block)                   // and AES has the block size that GCM needs
	return aead
}

// derive returns 32 bytes that only a holder of the whole address can compute.
func derive(address, purpose string) []byte {
	mac := hmac.New(sha256.New, []byte(purpose))
	mac.Write([]byte(address))
	return mac.Sum(nil)
}

// A higher layer may have personal data for a ticket's request. It is never in the ticket's row, which pages and receipts
// print, and whose updates leave old copies in the file: it joins the payload on the way out, and the body is frozen apart.

// A step's payload is built from that data by jq, so the whole payload stands apart. These are for a row of outbox.
const (
	// PrivatePayload is that payload, or the empty text.
	PrivatePayload = `CASE WHEN ` + isStep + ` THEN coalesce((SELECT apart.payload FROM private_payloads AS apart WHERE apart.ticket_id = outbox.id), '') ELSE '' END`
	// HasPrivatePayload selects those steps.
	HasPrivatePayload = `(` + PrivatePayload + ` <> '')`
	// PrivateData is OrderSQL.Private, in a statement that goes through Fill.
	PrivateData = orderPrivate
)

// Fill is OrderSQL.Fill for a layer that knows no orders.
func Fill(tx *Tx, text string) string { return tx.db.orders.Fill(text) }

// WithPrivate adds the members of the JSON object private to those of a payload.
func WithPrivate(payload, private string) string {
	rest, isObject := strings.CutPrefix(payload, `{"`)
	members, closed := strings.CutSuffix(private, "}")
	hasMembers := closed && members != "{"
	if isObject && hasMembers {
		return members + `,"` + rest
	}
	return payload
}

// word includes the mark that follows where a text was shortened.
var word = regexp.MustCompile(`[\pL\pN]{3,}…?`)

// Hide takes the words of a ticket's personal data out of a text, such as a target's reason for a refusal.
func (o Outgoing) Hide(text string) string {
	if o.Private == "" {
		return text
	}
	var private any
	if err := json.Unmarshal([]byte(o.Private), &private); err != nil {
		return text
	}
	hidden := map[string]bool{}
	collectWords(private, hidden)
	return word.ReplaceAllStringFunc(text, func(w string) string {
		if isHidden(strings.ToLower(w), hidden) {
			return "…"
		}
		return w
	})
}

// isHidden reports whether a word is a private one, or what is left of one in a text that was shortened.
func isHidden(w string, hidden map[string]bool) bool {
	start, shortened := strings.CutSuffix(w, "…")
	if !shortened {
		return hidden[w]
	}
	for private := range hidden {
		if strings.HasPrefix(private, start) {
			return true
		}
	}
	return false
}

func collectWords(v any, into map[string]bool) {
	switch v := v.(type) {
	case string:
		for _, w := range word.FindAllString(strings.ToLower(v), -1) {
			into[strings.TrimSuffix(w, "…")] = true
		}
	case map[string]any:
		for _, member := range v {
			collectWords(member, into)
		}
	}
}

const (
	sqlDropPrivateRequest = `DELETE FROM private_letters WHERE ticket_id = $1`
	sqlKeepPrivateRequest = `INSERT INTO private_letters (ticket_id, body) VALUES ($1, $2)`
)

// freezeApart replaces the private body of a ticket's request. nil only deletes it.
func (tx *Tx) freezeApart(ticket int64, body []byte) error {
	return Overwriting(tx, func() error {
		if err := tx.sql.Do(sqlDropPrivateRequest, ticket); err != nil {
			return err
		}
		if body == nil {
			return nil
		}
		_, err := tx.sql.Exec(sqlKeepPrivateRequest, ticket, body)
		return err
	})
}

// By outbox_order_id.
const sqlPrivateRequests = `SELECT id, status = 'discarded' AND effect_type NOT IN (` + atLeastOnceEffects + `)
	FROM outbox WHERE aggregate_id = $1 AND EXISTS (SELECT 1 FROM private_letters WHERE ticket_id = outbox.id)`

// DropPrivateRequests deletes the personal requests of an order whose tickets are finished. A discarded ticket can be
// brought back, so its key is retired: it would need another request. An at-least-once effect keeps its key even then.
func DropPrivateRequests(tx *Tx, orderID string) error {
	type privateRequest struct {
		ticket   int64
		losesKey bool
	}
	all, err := db.Collect(tx.sql, sqlPrivateRequests, []any{orderID}, func(scan func(...any) error, r *privateRequest) error { return scan(&r.ticket, &r.losesKey) })
	if err != nil {
		return err
	}
	for _, r := range all {
		if r.losesKey {
			if err := tx.CloseUnknown(r.ticket); err != nil {
				return err
			}
			if err := RetireKey(tx, r.ticket); err != nil {
				return err
			}
		}
		if err := tx.freezeApart(r.ticket, nil); err != nil {
			return err
		}
	}
	return nil
}

const (
	sqlOverwriteFreed = `PRAGMA secure_delete = ON`
	sqlLeaveFreed     = `PRAGMA secure_delete = OFF`
)

// Overwriting runs do and has the rows that it deletes overwritten with zeros, in a file.
func Overwriting(tx *Tx, do func() error) error {
	if tx.db.OnServer() || tx.overwriting {
		return do()
	}
	nothing := func(func(...any) error) error { return nil }
	if err := tx.sql.Each(sqlOverwriteFreed, nil, nothing); err != nil {
		return err
	}
	tx.overwriting = true
	err := do()
	tx.overwriting = false
	if err != nil {
		return err
	}
	return tx.sql.Each(sqlLeaveFreed, nil, nothing)
}

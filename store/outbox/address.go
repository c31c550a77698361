package outbox

import (
	"crypto/sha256"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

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

package effect

import (
	"net/url"
	"regexp"
	"slices"
	"strings"
)

var (
	secretName = regexp.MustCompile(`(?i)key|token|secret|passw|auth|sig|^code$`)
	// A webhook's path has a long random part, as Slack's does.
	longPart = regexp.MustCompile(`[A-Za-z0-9_-]{20,}`)
)

// MayHoldSecret guesses whether an effect's fixed headers or its addresses hold a credential. A wrong yes only asks for a login.
func MayHoldSecret(headers map[string]string, addresses ...string) bool {
	for name, value := range headers {
		if isSecretPair(name, value) {
			return true
		}
	}
	return slices.ContainsFunc(addresses, addressMayHoldSecret)
}

func isSecretPair(name, value string) bool {
	isPlaceholder := strings.HasPrefix(value, "{")
	return secretName.MatchString(name) && value != "" && !isPlaceholder
}

func addressMayHoldSecret(address string) bool {
	u, err := url.Parse(address)
	if err != nil {
		return false
	}
	query := u.Query()
	for name := range query {
		if isSecretPair(name, query.Get(name)) {
			return true
		}
	}
	hasDigit := func(part string) bool { return strings.ContainsAny(part, "0123456789") }
	return slices.ContainsFunc(longPart.FindAllString(u.Path, -1), hasDigit)
}

package effects

import (
	"bytes"
	"encoding/json"
	"regexp"
	"slices"
	"strings"
)

// A message masks everything that might be a secret. Results and receipts go into later requests, so they must stay as they
// came, and only a real credential is kept out of them.

var (
	credentialName = regexp.MustCompile(`(?i)key|token|secret|pass|pwd|credential|session|signature|authorization|auth$|^sig$|^(app|client).?id$`)
	identifierName = regexp.MustCompile(`(^id|[_-]id|Id|ID)$`)

	lettersAndDigits = regexp.MustCompile(`[\pL\d]+`)
	wordOrNumber     = regexp.MustCompile(`^((\p{Lu}?\p{Ll}{2,}){1,3}|\p{Lu}*|\pL)\d*$`)
)

// longestWord is in bytes.
const longestWord = 15

// looksRandom reports whether a text has more than words and numbers, as "northgate-2" and "2024-06-20" have them.
func looksRandom(text string) bool {
	return slices.ContainsFunc(lettersAndDigits.FindAllString(text, -1), func(part string) bool {
		return len(part) > longestWord || !wordOrNumber.MatchString(part)
	})
}

// isCredential judges a query parameter. A service may give its key any name, so a random value counts too, unless it is
// called an id.
func isCredential(name, value string) bool {
	if credentialName.MatchString(name) {
		return true
	}
	return looksRandom(value) && !identifierName.MatchString(name)
}

// withoutUserName drops the name in a NAME:PASSWORD from a request's secrets, since services repeat it as an account's id.
// Some take their key as the name, with an empty or a fixed password, and such a name stays.
func withoutUserName(secrets []string, token string) []string {
	name, password, _ := strings.Cut(token, ":")
	nameIsKey := len(password) < shortestKey || (looksRandom(name) && !looksRandom(password))
	if nameIsKey || name == password {
		return secrets
	}
	return slices.DeleteFunc(slices.Clone(secrets), func(secret string) bool { return secret == name })
}

// hasCredential reports whether valid JSON contains a credential of the request, escaped or not.
func (a *answer) hasCredential(value []byte) bool {
	if len(a.credentials) == 0 {
		return false
	}
	isIn := func(text string) bool { return masked(text, a.credentials) != text }
	mayHaveEscapes := bytes.ContainsAny(value, `\&%`)
	if !mayHaveEscapes {
		return isIn(string(value))
	}
	tokens := json.NewDecoder(bytes.NewReader(value))
	tokens.UseNumber()
	for {
		token, err := tokens.Token()
		if err != nil { // the end of the value
			return isIn(string(value))
		}
		text, isText := token.(string)
		if isText && (isIn(text) || isIn(unescaped(text))) {
			return true
		}
	}
}

// receipt is the service's id of an effect, as it is stored and put into follow-url.
func (a *answer) receipt(id string) string {
	if a.from != nil && a.from.isOwnEffect() {
		return clean(masked(id, a.credentials), 200)
	}
	return clean(a.hide(id), 200)
}

package whole

import (
	"errors"
	"regexp"
	"strings"

	"filippo.io/age"
)

// ErrNoKey says that a text holds no recovery key, or one with a typing error.
var ErrNoKey = errors.New("this is no recovery key, or it has a typing error: it begins with " + keyPrefix + " and has 74 characters")

const keyPrefix = "AGE-SECRET-KEY-1"

// NewKey makes a recovery key. Only the public half may be stored.
func NewKey() (secret, public string, err error) {
	//lint:ignore SA1019 recovery keys are X25519 keys, which owners have on paper
	id, err := age.GenerateX25519Identity()
	if err != nil {
		return "", "", err
	}
	return id.String(), id.Recipient().String(), nil
}

// KeyFile is the text of a file with a recovery key, as the age program reads it.
func KeyFile(secret, public string) string {
	return "# comanda recovery key " + KeyName(public) + "\n# public key: " + public + "\n" + secret + "\n"
}

// KeyName is a few characters by which a person tells one key from another.
func KeyName(public string) string { return strings.ToUpper(public[max(0, len(public)-6):]) }

var (
	notInKey   = regexp.MustCompile(`[^A-Z0-9]`)
	keyInText  = regexp.MustCompile(`AGESECRETKEY[1IL](.{58})`)
	lookalikes = strings.NewReplacer("O", "0", "I", "L", "1", "L", "B", "8") // a key has none of the former
)

// readKeys finds the keys in a saved file, or in a text that was typed from paper.
func readKeys(text string) (keys []age.Identity, err error) {
	for _, m := range keyInText.FindAllStringSubmatch(notInKey.ReplaceAllString(strings.ToUpper(text), ""), 20) {
		if id, err := age.ParseX25519Identity(keyPrefix + lookalikes.Replace(m[1])); err == nil {
			keys = append(keys, id)
		}
	}
	if keys == nil {
		return nil, ErrNoKey
	}
	return keys, nil
}

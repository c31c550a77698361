package signature

import (
	"encoding/hex"
	"strings"

	"comanda/handlers/access/secret"
	"comanda/schema/translate"
)

// form is how the secrets of a sender are written, one a line.
type form struct {
	says string // the form in words: "put one a line, SAYS"
	key  func(number int, line string) ([]byte, error)
}

// parse reads a file of secrets. Its errors hold nothing of the file but line numbers and public prefixes.
func (f form) parse(text []byte) ([][]byte, error) {
	var secrets [][]byte
	number := 0
	for line := range strings.Lines(string(text)) {
		number++
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		if err := secret.CheckLine(line); err != nil {
			return nil, translate.Errorf("line %d %w", number, err)
		}
		key, err := f.key(number, line)
		if err != nil {
			return nil, err
		}
		secrets = append(secrets, key)
	}
	switch {
	case len(secrets) == 0:
		return nil, translate.Errorf("there is no secret in it: put one a line, %s", translate.Phrase(f.says))
	case len(secrets) > mostSecrets:
		return nil, translate.Errorf("there are %d secrets in it, and each costs every order its time: keep at most %d", len(secrets), mostSecrets)
	}
	return secrets, nil
}

// leastText is the shortest secret that is taken as a text, in bytes. Vendors make them of 22 and more.
const leastText = 12

// textForm is a secret that is used as the text it is. Texts that begin with one of others are keys of the same vendor
// for something else, often copied by mistake.
func textForm(says string, others ...string) form {
	return form{says, func(number int, line string) ([]byte, error) {
		for _, other := range others {
			if strings.HasPrefix(line, other) {
				return nil, translate.Errorf("line %d begins with %s and is a key for something else: put in %s", number, other, translate.Phrase(says))
			}
		}
		if len(line) < leastText {
			return nil, translate.Errorf("the secret in line %d has %d characters and can be guessed: take at least %d, such as `openssl rand -hex 32` makes", number, len(line), leastText)
		}
		return []byte(line), nil
	}}
}

// stripeForm is the whole text with its whsec_, unlike that of Standard Webhooks.
func stripeForm(says string) form {
	text := textForm(says)
	return form{says, func(number int, line string) ([]byte, error) {
		if !strings.HasPrefix(line, "whsec_") {
			return nil, translate.Errorf("line %d does not begin with whsec_: put in %s", number, translate.Phrase(says))
		}
		return text.key(number, line)
	}}
}

// hexForm is a key of bytes, written as hex digits.
func hexForm(says string) form {
	return form{says, func(number int, line string) ([]byte, error) {
		key, err := hex.DecodeString(line)
		if err != nil || len(key) < leastText {
			return nil, translate.Errorf("line %d is no key of hex digits: put in %s", number, translate.Phrase(says))
		}
		return key, nil
	}}
}

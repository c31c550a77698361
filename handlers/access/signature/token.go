package signature

import (
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"strings"
)

// openToken is for senders that sign nothing and send a fixed secret, with "Bearer " before it or without.
func openToken(o SchemeOptions) (check, error) {
	header := o.Header
	if header == "" {
		header = "Authorization"
	}
	if !isHeader(header) {
		return nil, errors.New("header must be the name of the header with the token, such as Authorization")
	}
	return func(secrets [][]byte, r Request) error {
		token, there := single(r.Header, header)
		if len(token) > 7 && strings.EqualFold(token[:7], "Bearer ") {
			token = strings.TrimSpace(token[7:])
		}
		sent, fits := sha256.Sum256([]byte(token)), 0 // hashes, as comparing texts would tell their length
		for _, secret := range secrets {
			if want := sha256.Sum256(secret); hmac.Equal(sent[:], want[:]) {
				fits++
			}
		}
		switch {
		case !there:
			return missing(header)
		case fits == 0:
			return errWrong
		}
		return nil
	}, nil
}

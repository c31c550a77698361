package signature

import (
	"crypto/hmac"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"strconv"
	"strings"
	"time"
)

// newMAC is a variable so that TestSameWork can count the hashed bytes.
var newMAC = hmac.New

// matches reports whether one of the digests is that of the content under one of the secrets. Content comes in parts, so
// that a body is not copied. All pairs are tried, even after a match.
func matches(h func() hash.Hash, secrets, digests [][]byte, content ...[]byte) bool {
	fits := 0
	for _, secret := range secrets {
		mac := newMAC(h, secret)
		for _, part := range content {
			mac.Write(part)
		}
		want := mac.Sum(nil)
		for _, sent := range digests {
			if hmac.Equal(sent, want) {
				fits++
			}
		}
	}
	return fits > 0
}

// fromHex and fromBase64 read a digest as it was sent: none if it is no such text.
func fromHex(text string) [][]byte {
	digest, err := hex.DecodeString(text)
	if err != nil {
		return nil
	}
	return [][]byte{digest}
}

func fromBase64(text string) [][]byte {
	digest, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		return nil
	}
	return [][]byte{digest}
}

// list is a header of pairs: a time and one signature or several, such as "t=1533204620,v1=22…,v1=63…".
type list struct{ separator, time, signature string }

// read gives the time as it was sent, and the digests. Other pairs are of versions to come and passed over.
func (l list) read(text string) (stamp string, digests [][]byte) {
	for pair := range strings.SplitSeq(text, l.separator) {
		name, value, _ := strings.Cut(pair, "=")
		switch strings.TrimSpace(name) {
		case l.time:
			stamp = strings.TrimSpace(value)
		case l.signature:
			if len(digests) < mostSignatures {
				digests = append(digests, fromHex(strings.TrimSpace(value))...)
			}
		}
	}
	return stamp, digests
}

// unixTime reads whole seconds, or milliseconds when there are 13 digits or more.
func unixTime(stamp string) (time.Time, error) {
	n, err := strconv.ParseInt(stamp, 10, 64)
	if err != nil {
		return time.Time{}, fmt.Errorf("the time of the signature is %.30q and no Unix time", stamp)
	}
	if len(stamp) >= 13 {
		return time.UnixMilli(n), nil
	}
	return time.Unix(n, 0), nil
}

// ErrNoSignature is wrapped by the error for a request without the header that signs it.
var ErrNoSignature = errors.New("must be there once")

// missing names a header that must be there once.
func missing(header string) error {
	return fmt.Errorf("the header %s %w", header, ErrNoSignature)
}

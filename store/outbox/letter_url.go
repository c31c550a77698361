package outbox

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"strings"
)

// A letter's path mixes its target's secret with the ticket's values, and every retry needs it whole. So it is stored
// encrypted, with a key that is derived from the target's address. Only a relay that is given that address can read it.

// encryptedMark stands between the host and the encrypted path.
const encryptedMark = "/…"

var errLetterURL = errors.New("the stored request's URL does not belong to its target's address")

// storedHead is the column wire_head of a letter to a target at targetURL.
func storedHead(l Request, target, targetURL string) string {
	l.URL = EncryptURL(l.URL, target, targetURL)
	head, _ := json.Marshal(l) // texts always can be
	return string(head)
}

// EncryptURL is a letter's URL as it is stored. It stays as it is if the path of targetURL is no secret.
func EncryptURL(letterURL, target, targetURL string) string {
	address := withQueryDigest(targetURL)
	if letterURL == "" || !HasSecretPath(target, address) {
		return letterURL
	}
	origin, path := splitAddress(letterURL)
	aead := pathCipher(address)
	nonce := derive(address, "nonce "+path)[:aead.NonceSize()] // not random, so that the same letter has the same head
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
		return "", errLetterURL
	}
	aead := pathCipher(withQueryDigest(targetURL))
	nonceSize := aead.NonceSize()
	if len(sealed) < nonceSize {
		return "", errLetterURL
	}
	path, err := aead.Open(nil, sealed[:nonceSize], sealed[nonceSize:], nil)
	if err != nil {
		return "", errLetterURL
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

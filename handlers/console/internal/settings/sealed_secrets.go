package settings

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/base64"
	"net/url"
	"sync"
)

// sealer encrypts the secrets of a refused form for a hidden input, so that the next try has them and no page shows them.
// Its key lasts until the server restarts. The zero value is ready for use.
type sealer struct {
	once sync.Once
	aead cipher.AEAD
}

func (s *sealer) cipher() cipher.AEAD {
	s.once.Do(func() {
		key := make([]byte, 32)
		rand.Read(key)
		block, _ := aes.NewCipher(key)                  // the key has a valid size
		s.aead, _ = cipher.NewGCMWithRandomNonce(block) // the block is AES
	})
	return s.aead
}

// seal returns "" if there are no secrets. The result opens only for the form at path.
func (s *sealer) seal(secrets url.Values, path string) string {
	if len(secrets) == 0 {
		return ""
	}
	return base64.RawURLEncoding.EncodeToString(s.cipher().Seal(nil, nil, []byte(secrets.Encode()), []byte(path)))
}

// open reverses seal.
func (s *sealer) open(sealed, path string) (url.Values, error) {
	if sealed == "" {
		return nil, nil
	}
	encrypted, err := base64.RawURLEncoding.DecodeString(sealed)
	if err != nil {
		return nil, err
	}
	query, err := s.cipher().Open(nil, nil, encrypted, []byte(path))
	if err != nil {
		return nil, err
	}
	return url.ParseQuery(string(query))
}

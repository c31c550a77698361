package postgres

import (
	"strings"
	"testing"
)

func TestMistypedAddressShowsNoPassword(t *testing.T) {
	for _, rest := range []string{"u@127.0.0.1/db&password=secret", "u@127.0.0.1/db?search_path=x?password=secret", "u:p@secret#x@127.0.0.1", "u@127.0.0.1/db?search_path=a,public"} {
		if _, err := parseAddress("postgres://" + rest); err == nil || strings.Contains(err.Error()+Redact("postgres://"+rest), "secret") {
			t.Errorf("%s: %v", rest, err)
		}
	}
}

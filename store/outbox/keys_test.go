package outbox_test

import (
	"net/url"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"comanda/store/outbox"
)

// Two lists of parts never share a key: from every key its parts can be read back.
func TestKeyIsInjective(t *testing.T) {
	part := rapid.OneOf(rapid.StringOfN(rapid.SampledFrom([]rune(":%253Aa ")), 0, 6, -1), rapid.String())
	rapid.Check(t, func(t *rapid.T) {
		parts := rapid.SliceOfN(part, 0, 3).Draw(t, "parts")
		key := outbox.Key("refund", parts...)
		words := strings.Split(key, ":")
		if words[0] != "refund" || len(words) != len(parts)+1 {
			t.Fatalf("%q has the key %q", parts, key)
		}
		for i, word := range words[1:] {
			if got, err := url.PathUnescape(word); err != nil || got != parts[i] {
				t.Fatalf("%q has the key %q, in which part %d reads %q, %v", parts, key, i, got, err)
			}
		}
	})
}

func TestKeys(t *testing.T) {
	for want, got := range map[string]string{
		"refund:ORD-2041":               outbox.Key("refund", "ORD-2041"),
		"inventory:ORD-2041:CF-ARA-500": outbox.Key("inventory", "ORD-2041", "CF-ARA-500"),
		"inventory:a%3Ab:%25c":          outbox.Key("inventory", "a:b", "%c"),
		"refund:ORD ":                   outbox.Key("refund", "ORD "),
		"refund":                        outbox.Key("refund"),
		"refund:":                       outbox.Key("refund", ""),
	} {
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

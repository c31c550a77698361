package cli

import "testing"

// A pipe may end at a terminal, which takes U+009B for the start of an escape sequence.
func TestJSONHasNoControlCharacters(t *testing.T) {
	var s session
	text, err := s.jsonText("a\u009b2J\x7f ñ", "")
	if err != nil {
		t.Fatal(err)
	}
	const want = `"a\u009b2J\u007f ñ"` + "\n"
	if string(text) != want {
		t.Errorf("got %q, want %q", text, want)
	}
}

package charset

import "testing"

func TestDecode(t *testing.T) {
	const invalid = ""
	for _, c := range []struct{ data, label, want string }{
		{"ñ😀\r\n", "", "ñ😀\r\n"},
		{"ñ\uFFFD", "utf-8", "ñ\uFFFD"},
		{"ñ", "utf8mb4", "ñ"},
		{"\ufeffñ", "windows-1252", "ñ"},
		{"\xff\xfe\xf1\x00\x3d\xd8\x00\xde", "", "ñ😀"},
		{"\xfe\xff\x00\xf1\xd8\x3d\xde\x00", "utf-8", "ñ😀"},
		{"\xf1", "ISO-8859-1", "ñ"},
		{"\x96", "macintosh", "ñ"},
		{"\xa4", "cp850", "ñ"},
		{"a\xf1o", "", invalid},
		{"año", "iso-8859-1", "año"},
		{"{\"a\":10}", "utf-16", "{\"a\":10}"},
		{"a\xf1o", "latin-1", "año"},
		{"a\xf1o", "utf-8", invalid},
		{"\ufeffa\xf1o", "windows-1252", invalid},
		{"\xff\xfea\x00b", "", invalid},
		{"\xff\xfe\x3d\xd8a\x00", "", invalid},
		{"\xff", "shift_jis", invalid},
	} {
		got, err := Decode([]byte(c.data), c.label)
		if string(got) != c.want || (err != nil) != (c.want == invalid) {
			t.Errorf("%q in %q gives %q, %v", c.data, c.label, got, err)
		}
	}
}

func TestUTF8IsNotCopied(t *testing.T) {
	body := []byte(`{"name":"ñ"}`)
	for _, label := range []string{"", "utf-8"} {
		if text, err := Decode(body, label); err != nil || &text[0] != &body[0] {
			t.Errorf("under %q the text is a copy, or %v", label, err)
		}
	}
}

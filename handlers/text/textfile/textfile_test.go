package textfile

import "testing"

func TestDecode(t *testing.T) {
	for _, content := range []string{"ñ😀\r\n", BOM + "ñ😀\r\n", "\xff\xfe\xf1\x00\x3d\xd8\x00\xde\r\x00\n\x00", "\xfe\xff\x00\xf1\xd8\x3d\xde\x00\x00\r\x00\n"} {
		if got := string(Decode([]byte(content))); got != "ñ😀\r\n" {
			t.Errorf("%q gives %q", content, got)
		}
	}
}

func TestDecodeGuessesNothing(t *testing.T) {
	for name, content := range map[string]string{
		"ANSI":             "contrase\xf1a",
		"a binary secret":  "\xff\xfeabcd",
		"no mark":          "a\x00b\x00",
		"an odd length":    "\xff\xfea\x00b",
		"a lone surrogate": "\xff\xfe\x3d\xd8a\x00",
	} {
		if got := string(Decode([]byte(content))); got != content {
			t.Errorf("%s gives %q", name, got)
		}
	}
}

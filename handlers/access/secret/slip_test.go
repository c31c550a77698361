package secret

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestCheckLine(t *testing.T) {
	for line, want := range map[string]string{
		`"hush"`: "quotes", "“hush”": "quotes", "secret = hush": "a name", "WEBHOOK_SECRET=hush": "a name", "export API_KEY='hush'": "a name", "Token: hush": "a name",
		"hush": "", "whsec_aGFzaA==": "", "ck_1:cs_2": "", `hu"sh`: "", "bG9uZ2VyIHNlY3JldA==": "", "correct horse": "",
	} {
		if err := CheckLine(line); (err == nil) != (want == "") || (err != nil && (!strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hush"))) {
			t.Errorf("%s: %v", line, err)
		}
	}
}

// Windows saves a text with a mark before it, or in two bytes a letter.
func TestReadFromWindows(t *testing.T) {
	for text, want := range map[string]string{"\ufeffhush": "hush", "\xff\xfeh\x00u\x00": "hu", "h\x00u\x00": "", "a\xf1o": "a\xf1o", "\xff\xfeabcd": "\xff\xfeabcd"} {
		path := filepath.Join(t.TempDir(), "s")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := Read(path); string(got) != want || (err == nil) != (want != "") {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}
}

package config

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"comanda/store/lab/testrun"
)

var flags = []Flag{{Name: "addr"}, {Name: "host", List: true}, {Name: "batch"}, {Name: "no-relay"}, {Name: "refund-url"}, {Name: "refund-token-file", File: true},
	{Name: "refund-reject-codes", List: true}, {Name: "webhook-secret-file", File: true}}

func write(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "shop.toml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// root begins an absolute path. On Windows it has a drive.
var root = filepath.VolumeName(os.TempDir()) + "/"

var shopSettings = `addr = "127.0.0.1:9"
host = ["a", "b,c"]
batch = 5
no-relay = true

[[source]]
name        = "shop"
signature   = "shopify"
secret-file = "shopify.secret"
map = '''
skip("none")
'''
credit      = false
catch-up    = "2h"

[refund]
url         = "https://gateway.example/refunds"
token-file  = "` + root + `etc/refund.token"
reject-codes = "gone"
`

func TestRead(t *testing.T) {
	for name, text := range map[string]string{"plain": shopSettings, "from Windows": "\ufeff" + strings.ReplaceAll(shopSettings, "\n", "\r\n"), "from an old Mac": strings.ReplaceAll(shopSettings, "\n", "\r")} {
		path := write(t, text)
		f, err := Read(path, flags)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		want := map[string]Setting{"addr": {Value: "127.0.0.1:9", Line: 1}, "host": {Value: []any{"a", "b,c"}, Line: 2}, "batch": {Value: "5", Line: 3}, "no-relay": {Value: "true", Line: 4},
			"refund-url": {Value: "https://gateway.example/refunds", Line: 17}, "refund-token-file": {Value: root + "etc/refund.token", Line: 18}, "refund-reject-codes": {Value: []any{"gone"}, Line: 19}}
		if diff := cmp.Diff(want, f.Settings); diff != "" || len(f.Warnings) > 0 {
			t.Errorf("%s: %s%q", name, diff, f.Warnings)
		}
		s := f.Sources[0]
		if s.Name != "shop" || s.Map != "skip(\"none\")\n" || *s.Credit || s.CatchUp.Hours() != 2 {
			t.Errorf("%s: %+v", name, s)
		}
	}
}

func TestPathsCountFromTheFile(t *testing.T) {
	path := write(t, "[webhook]\nsecret-file = \"a/b\"\n[[source]]\nsecret-file = \"c\"\ntoken-file = \""+root+"d\"\n")
	f, _ := Read(path, flags)
	dir := filepath.Dir(path)
	if got := f.Settings["webhook-secret-file"].Value; got != filepath.Join(dir, "a", "b") {
		t.Errorf("the setting is %q", got)
	}
	if s := f.Sources[0]; s.SecretFile != filepath.Join(dir, "c") || s.TokenFile != root+"d" || s.ClientFile != "" {
		t.Errorf("%+v", s)
	}
}

// The list of problems is complete and in the order of the lines.
func TestProblems(t *testing.T) {
	const good = "name = \"a\"\nsignature = \"none\"\nmap = \"skip(1|tostring)\"\n"
	for _, c := range []struct {
		text string
		says []string
	}{
		{"addr 5", []string{"line 1: this is no TOML"}},
		{"addr = 1\naddr = 2", []string{"line 2: "}},
		{"addr = “x”", []string{"write straight quotes"}},
		{"addr =\u00a0\"x\"", []string{"looks like a space"}},
		{"```toml\naddr = \"x\"", []string{"line 1: this is no TOML: invalid character at start of key: U+0060 '`': leave this line out"}},
		{"no-relay = True", []string{"small letters"}},
		{"addr = x", []string{"write a text in quotes"}},
		{"addr: \"x\"", []string{"write = between"}},
		{"[[sources]]\n" + good, []string{"line 1: there is no table [sources]: did you mean [[source]]?"}},
		{"[Source]\n" + good, []string{"there is no table [Source]: did you mean [[source]]?"}},
		{"strange = 5", []string{"line 1: there is no key strange here: `comanda help reference-settings`"}},
		{"[[source]]\n" + good + "credit = true\nCredit = false\nPull = { every = \"0s\" }\npull = { Every = \"0s\" }",
			[]string{"line 6: there is no key Credit here: did you mean credit?", "line 7: there is no key Pull here: did you mean pull?", "line 8: there is no key Every here: did you mean every?"}},
		{"adr = \"x\"\nbatch = 1.5\n[refund]\nulr = \"x\"\n[refnd]\nurl = \"x\"", []string{"line 1: there is no key adr here: did you mean addr?", "line 2: batch must be", "line 4: there is no key ulr here: did you mean url?", "line 6: there is no table [refnd]: did you mean refund?"}},
		{"refund-url = \"x\"\n[refund]\nurl = \"x\"", []string{"line 3: refund-url is given in line 1 too"}},
		{"addr = [\"x\"]", []string{"addr takes one value"}},
		{"[refund]\ntoken = \"x\"", []string{"line 2: token: secrets live in files"}},
		{"[classify]\ntimeout = \"5s\"\nfamiles = {}", []string{"line 1: url is missing", "line 3: there is no key familes here: did you mean families?"}},
		{"[source]\nname = \"a\"", []string{"line 1: write [[source]]"}},
		{"[[source]]\n" + good + "secrt-file = \"x\"\ntrial = \"yes\"\nmax-age = 5\nsecret = \"x\"\npull = { every = \"0s\", evry = \"1m\" }",
			[]string{"line 5: there is no key secrt-file here: did you mean secret-file?", "line 6: trial must be true or false", "line 7: max-age \"5\" is no duration", "line 8: secret: secrets live", "line 9: there is no key evry here: did you mean every?"}},
		{"[[source]]\n" + good + "[[source]]\n" + good + "[source.with]\na = 1\n", []string{"line 6: the source in line 2 is called \"a\" too", "with must be"}},
		{"[[source]]\n" + good + "unknown = \"x\"\n", []string{"line 5: source a: it must be refund, review, accept"}},
	} {
		_, err := Read(write(t, c.text), flags)
		problems, ok := err.(*Problems)
		if !ok || len(problems.List) < len(c.says) {
			t.Errorf("%s\n%v", c.text, err)
			continue
		}
		for i, says := range c.says {
			if got := problems.List[i].String(); !strings.Contains(got, says) {
				t.Errorf("%s\n%q, want %q", c.text, got, says)
			}
		}
	}
}

func TestSecretsAreNotRepeated(t *testing.T) {
	for _, text := range []string{"[refund]\ntoken = \"HUSH\"", "[[source]]\nsecret = \"HUSH\"", "[[source]]\nclient-secret = \"HUSH\"", "password = \"HUSH\"", "[refund]\ntoken = \"HUSH"} {
		if _, err := Read(write(t, text), flags); err == nil || strings.Contains(err.Error(), "HUSH") {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestFilesThatAreRefused(t *testing.T) {
	large := write(t, "# "+strings.Repeat("x", MostBytes))
	for path, says := range map[string]string{large: "larger than 1 MiB", t.TempDir(): "no plain file", large + "x": "can't be read", write(t, "a\x00"): "UTF-8"} {
		if _, err := Read(path, flags); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%v, want %q", err, says)
		}
	}
}

func TestWritableFileIsRefused(t *testing.T) {
	testrun.OnlyOn(t, "unix", "chmod")
	open := write(t, "")
	if err := os.Chmod(open, 0o666); err != nil {
		t.Fatal(err)
	}
	if _, err := Read(open, flags); !strings.Contains(fmt.Sprint(err), "chmod go-w") {
		t.Errorf("%v", err)
	}
}

package cli

import (
	"fmt"
	"os"
	"runtime"
	"strings"
	"testing"

	"comanda/handlers/settings"
)

// absentServer is an address with a password, in an empty working directory.
func absentServer(t *testing.T) string {
	dir := t.TempDir()
	t.Chdir(dir)
	return "postgres://ana:hunter2@/shop?host=" + strings.ReplaceAll(dir, " ", "%20")
}

func TestRefusalsOfAnAddress(t *testing.T) {
	url, b := absentServer(t), newBench()
	for line, says := range map[string]string{
		"backup monday.db --db URL":     "pg_dump",
		"serve --backup-dir b --db URL": "pg_dump",
		"restore monday.db --db URL":    "pg_restore",
		"restore --db URL":              "pg_restore",
		"drill --db URL":                "comanda doctor",
		"relay --adopt --db URL":        "restore --adopt",
		"world --db URL":                "give it a path",
		"serve --db URL&port=x":         "can't be read",
		"doctor --db jdbc:URL":          "postgres://",
		"doctor URL":                    "unexpected argument",
		"URL":                           "no command",

		"credit set CUS-7 1.00 MXN --db password=hunter2": "postgres://",
	} {
		b.failed(t, exitUsage, says, strings.Fields(strings.Replace(line, "URL", url, 1))...)
		if strings.Contains(b.err.String(), "hunter2") {
			t.Errorf("%s shows the password: %s", line, &b.err)
		}
	}
	b.failed(t, exitFailed, "takes no connection", "doctor", "--db", url)
	if strings.Contains(b.err.String(), "another process") {
		t.Errorf("a server that is away is called busy: %s", &b.err)
	}
	if left, _ := os.ReadDir("."); len(left) > 0 {
		t.Errorf("files were made: %v", left)
	}
}

func TestAddressByFlagVariableAndFile(t *testing.T) {
	url := absentServer(t)
	for _, way := range []struct{ settings, variable, flags string }{
		{flags: "--db " + url},
		{variable: url},
		{settings: "db = '" + url + "'"},
		{settings: "db = '" + url + "'", variable: url, flags: "--config comanda.toml"},
	} {
		write(t, "comanda.toml", "batch = 7\n"+way.settings)
		if err := os.Chmod("comanda.toml", 0o644); err != nil {
			t.Fatal(err)
		}
		b := newBench("COMANDA_DB=" + way.variable)
		b.must(t, strings.Fields("serve "+way.flags)...)
		if c := b.asked.(settings.ServeConfig); c.DB != url || c.Batch != 7 {
			t.Errorf("%+v: serves %s with a batch of %d", way, c.DB, c.Batch)
		}
		meaning := b.must(t, strings.Fields("config check "+way.flags)...)
		for _, shown := range []string{meaning, fmt.Sprint(b.settings)} {
			if strings.Contains(shown, "hunter2") || !strings.Contains(shown, "postgres://ana@") {
				t.Errorf("%+v shows %s", way, shown)
			}
		}
		isExposed := way.settings != "" && runtime.GOOS != "windows" // where chmod changes no access list
		if strings.Contains(meaning, "chmod o-r") != isExposed {
			t.Errorf("%+v: the warning of a readable password is wrong in %s", way, meaning)
		}
	}
}

func TestBannerOfAServer(t *testing.T) {
	for _, lang := range []string{"en", "es"} {
		words, err := Speak(lang)
		var text strings.Builder
		Banner(&text, BannerInfo{File: "postgres://ana@db:5432/shop", Words: words})
		if err != nil || !strings.Contains(text.String(), " help postgres") {
			t.Errorf("%v\n%s", err, &text)
		}
	}
}

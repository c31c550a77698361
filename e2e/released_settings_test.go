package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// shopFace is what a program has for connected shops, parts, accounts, reports and the care of its file.
func shopFace(t *testing.T, p *proof, server *child) []string {
	t.Helper()
	return slices.Concat(settingFace(t, p.exe), presetFace(t, p.exe), jsonFace(t, p, shopJSON), exitFace(t, p, server, shopExitCodes),
		pageFace(t, server, shopBookmarks), columnFace(t, p, `'task_runs'`))
}

var shopJSON = []string{
	"order refund ORD-2 10.00 --id R-1 --article A=1 --yes --db FILE", "credit mode account CUS-8 --db FILE",
	"credit charge CUS-8 20.00 MXN --id C-1 --db FILE", "credit pay CUS-8 5.00 MXN --id P-1 --db FILE", "credit history CUS-8 --db FILE",
	"credit customers --db FILE", "order held --db FILE", "report day --db FILE", "source list --db FILE", "centre boxes --db FILE",
	"upgrade --check --db FILE", "prune --dry-run --db FILE", "replay --all --db FILE", "backup copy.db --db FILE",
}

var shopExitCodes = []string{
	"order refund ORD-2 10.00 --db FILE", "order refund ORD-2 500.00 --id R-2 --yes --db FILE", "order refund ORD-1 1.00 --id R-2 --yes --db FILE",
	"order refund ORD-9 1.00 --id R-2 --yes --db FILE", "order undo ORD-2 R-9 --db FILE", "order decide ORD-9 accept --db FILE",
	"order decide ORD-1 odd --db FILE", "tickets settle 1 --reason r --db FILE", "tickets fail 1 --reason r --db FILE", "tickets resolve 1 --db FILE",
	"credit pay CUS-8 5.00 MXN --id P-1 --db FILE", "credit pay CUS-8 6.00 MXN --id P-1 --db FILE", "credit mode odd --db FILE",
	"report month --db FILE", "report year --db FILE", "upgrade --db FILE", "upgrade --db missing.db", "restore missing.db --db FILE",
	"reconcile missing.csv --db FILE", "source retry 9 --db FILE", "config check missing.toml", "preset stripe", "preset odd", "help returns", "help odd",
}

var shopBookmarks = []string{
	"/day", "/customers", "/customers/CUS-8", "/orders/ORD-2/slip", "/sources", "/deliveries", "/waiting", "/centre", "/reconcile", "/credit/import",
	"/settings", "/manual", "/manual/returns",
}

var keysOfTable = regexp.MustCompile(`(?:the keys are|it takes) (.*)`)

// settingFace are the keys of each table of the settings, as the program lists them when it meets a wrong one.
func settingFace(t *testing.T, exe string) (face []string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "comanda.toml")
	for _, table := range []string{"[refund]", "[inventory]", "[release]", "[[rule]]", "[[source]]", "[[source]]\n[source.pull]", "[classify]", "[centre]"} {
		if err := os.WriteFile(file, []byte(table+"\nnothing-like-it = 1\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		out, _, _ := run(t, nil, exe, "config", "check", file)
		keys := keysOfTable.FindStringSubmatch(out)
		if keys == nil {
			t.Errorf("config check names no keys of %s:\n%s", table, out)
			continue
		}
		for key := range strings.SplitSeq(keys[1], ", ") {
			face = append(face, "settings\t"+table[strings.LastIndex(table, "\n")+1:]+"\t"+key)
		}
	}
	return face
}

var presetLine = regexp.MustCompile(`(?m)^\S+@\d+`)

func presetFace(t *testing.T, exe string) (face []string) {
	t.Helper()
	out, _, _ := run(t, nil, exe, "preset")
	for _, name := range presetLine.FindAllString(out, -1) {
		face = append(face, "presets\t"+name)
	}
	return face
}

//go:build integration

package released

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/prove"
)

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
	"report month --db FILE", "report odd --db FILE", "upgrade --db FILE", "upgrade --db missing.db", "restore missing.db --db FILE",
	"reconcile missing.csv --db FILE", "source retry 9 --db FILE", "config check missing.toml", "preset stripe", "preset odd", "help returns", "help odd",
}

var bookJSON = []string{
	"order note-refund ORD-2 5.00 --id N-1 --way cash --yes --db FILE", "order money ORD-2 --db FILE", "order cancel ORD-2 --id X-1 --db FILE",
	"order find ORD-2 --db FILE", "credit undo CUS-8 --id P-1 --db FILE", "articles list --db FILE",
}

var bookExitCodes = []string{
	"order money ORD-9 --db FILE", "order answer ORD-2 odd yes --id A-1 --yes --db FILE", "order paid-back ORD-2 R-9 --id A-2 --way cash --yes --db FILE",
	"order note-refund ORD-2 5.00 --db FILE", "order note-refund ORD-2 5.00 --id N-1 --way cash --yes --db FILE",
	"order note-refund ORD-2 6.00 --id N-1 --way cash --yes --db FILE", "order send-rest ORD-2 R-9 --id A-3 --yes --db FILE",
	"order give-up ORD-2 R-9 --id A-4 --yes --db FILE", "order cancel ORD-9 --id A-5 --yes --db FILE", "order strike ORD-2 9999 --id A-6 --yes --db FILE",
	"order separate ORD-2 9999 --id A-7 --yes --db FILE", "order join ORD-2 9998 9999 --id A-8 --yes --db FILE",
	"order pay-for-real ORD-2 R-9 --id A-9 --yes --db FILE", "articles import missing.csv --db FILE", "articles export --db FILE",
	"till export day --db FILE", "till export odd --db FILE", "backup --whole keyless.tar.age --db FILE", "move --from FILE",
}

var profitJSON = []string{"report day --db FILE", "articles list --db FILE", "articles unmatched --db FILE", "tickets retry --status dead --db FILE"}

var profitExitCodes = []string{
	"report year --db FILE", "report day 2026-01-01 --through 2026-01-15 --db FILE", "report day --table odd --db FILE",
	"report day --table sales --json --db FILE", "articles unmatched --state odd --db FILE", "articles match odd --db FILE",
	"articles match odd MUG --db FILE", "tickets resend 1 --db FILE", "tickets retry 1 --all --db FILE",
	"tickets discard --status dead --reason r --db FILE", "tickets list --aggregate ORD-1 --db FILE", "--help-all",
}

var reportTables = []string{"sales", "articles", "departments", "cashiers", "cashier_days", "exceptions", "debts", "losses", "stock"}

// reportTableFace are the columns of the reports' CSV tables.
func reportTableFace(t *testing.T, p *prove.Proof, tables []string) (face []string) {
	t.Helper()
	for _, table := range tables {
		out, errs, code := e2etest.Run(t, nil, p.Exe, "report", "day", "--table", table, "--db", p.File)
		if code != 0 {
			t.Errorf("the table %s exits with %d: %s", table, code, errs)
		}
		header, _, _ := strings.Cut(strings.TrimPrefix(out, "\ufeff"), "\n")
		for column := range strings.SplitSeq(strings.TrimSpace(header), ",") {
			face = append(face, "report tables\t"+table+"\t"+column)
		}
	}
	return face
}

var settingTables = []string{
	"[refund]", "[inventory]", "[release]", "[[rule]]", "[[source]]", "[[source]]\n[source.pull]", "[classify]", "[centre]",
	"[[source]]\n[source.records]", "[[source]]\n[source.pull.refunds]", "[[source]]\n[source.pull.disputes]",
	"[[source]]\n[source.pull.trash]", "[[source]]\n[source.pull.allowance]",
	"[webhook]", "[[workflow.checkout.step]]", "[[periodic]]", "[offsite]",
}

var keysOfTable = regexp.MustCompile(`(?:the keys are|it takes) (.*)`)

// settingFace are the keys of each table of the settings, as the program lists them when it meets a wrong one.
func settingFace(t *testing.T, exe string, tables []string) (face []string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "comanda.toml")
	for _, table := range tables {
		if err := os.WriteFile(file, []byte(table+"\nnothing-like-it = 1\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		out, _, _ := e2etest.Run(t, nil, exe, "config", "check", file)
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

// effectFace are the keys of [refund] that an effect of the shop's own takes too. The program lists no keys of such a table.
func effectFace(t *testing.T, exe string) (face []string) {
	t.Helper()
	var keys []string
	for _, line := range settingFace(t, exe, []string{"[refund]"}) {
		keys = append(keys, strings.TrimPrefix(line, "settings\t[refund]\t"))
	}
	file := filepath.Join(t.TempDir(), "comanda.toml")
	if err := os.WriteFile(file, []byte("[effect.receipt]\n"+strings.Join(keys, " = ''\n")+" = ''\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	out, _, _ := e2etest.Run(t, nil, exe, "config", "check", file)
	for _, key := range keys {
		if !strings.Contains(out, "there is no key "+key+" here") {
			face = append(face, "settings\t[effect.receipt]\t"+key)
		}
	}
	return face
}

var presetLine = regexp.MustCompile(`(?m)^[a-z]\S*  `)

func presetFace(t *testing.T, exe string) (face []string) {
	t.Helper()
	out, _, _ := e2etest.Run(t, nil, exe, "preset")
	_, rows, _ := strings.Cut(out, "\n") // after the heading
	for _, name := range presetLine.FindAllString(rows, -1) {
		face = append(face, "presets\t"+strings.TrimSpace(name))
	}
	return face
}

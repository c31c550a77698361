package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"comanda/store/storetest"
)

func TestSpreadsheetCommands(t *testing.T) {
	db := storetest.Path(t)
	const list, statement = "Cliente;Límite\nAna;9.000,00\n", "Folio,Lana,Fecha\nre_1,5.00,2026-03-14\n"
	for _, c := range []struct {
		file, args string
		code       int
		says       string
	}{
		{list, "credit import --yes", exitFailed, "(--currency MXN)"},
		{list, "credit import --currency MXN", exitFine, "1 change to make"},
		{list, "credit import --currency MXN --yes", exitFine, "1 change made"},
		{list, "credit import --json", exitFine, `"unchanged": 1`},
		{statement, "reconcile", exitUsage, "(--column amount=NAME)"},
		{statement, "reconcile --column amount=Lana", exitFailed, "Extra: only on the statement (1)"},
		{statement, "reconcile --csv", exitFailed, "5.00,,2026-03-14,re_1,line 2"},
		{statement, "reconcile --from 2026-04-01 --to 2026-04-30 --json", exitFine, `"findings": []`},
	} {
		b := newBench()
		code := b.run(append(strings.Fields(c.args), filepath.Join(folder(t, "a.csv", c.file), "a.csv"), "--db", db)...)
		if code != c.code || !strings.Contains(b.out.String(), c.says) {
			t.Errorf("%s ends with %d: %s%s", c.args, code, &b.out, &b.err)
		}
	}
}

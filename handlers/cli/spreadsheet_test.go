package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
)

func TestSpreadsheetCommands(t *testing.T) {
	testrun.Slow(t, "runs many commands")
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
		{"Wer;Rahmen\nAna;5", "credit import", exitFailed, "(--column limit=NAME)"},
		{"Wer;Rahmen\nAna;5", "credit import --column limit=Rahmen --column name=Wer --source=-", exitFine, "1 change to make"},
		{"Cliente;Límite\nEva;5\nIda;mucho", "credit import --yes", exitFailed, "--skip-odd"},
		{"Cliente;Límite\nEva;5\nIda;mucho", "credit import --yes --skip-odd", exitFine, "1 change made, 0 unchanged, 1 odd row left out"},
		{"Eva;7\nIda;8", "credit import --column name=A --column limit=B", exitFine, "2 changes to make"},
		{"Eva;7\nIda;8", "credit import --column name=B --column limit=B", exitFailed, "chosen for more than one"},
		{statement, "reconcile", exitUsage, "(--column amount=NAME)"},
		{statement, "reconcile --column amount=Lana", exitFailed, "Extra: only on the statement (1)"},
		{statement, "reconcile --csv", exitFailed, "5.00,,2026-03-14,re_1,line 2"},
		{statement, "reconcile --from 2026-04-01 --to 2026-04-30 --json", exitFine, `"findings": []`},
	} {
		b := newBench()
		code := b.run(append(strings.Fields(c.args), filepath.Join(folder(t, "a.csv", c.file), "a.csv"), "--db", db)...)
		if code != c.code || !strings.Contains(b.out.String()+b.err.String(), c.says) {
			t.Errorf("%s ends with %d: %s%s", c.args, code, &b.out, &b.err)
		}
	}
}

func TestArticlesCommands(t *testing.T) {
	db := storetest.Path(t)
	dir := folder(t, "a.csv", "sku,name,price,stock,minimum\nA,Agua,12.50,3,5\nB,Pan,8,9,\n")
	for _, c := range []struct {
		args string
		code int
		says string
	}{
		{"import --yes", exitFailed, "(--currency MXN)"},
		{"import --currency MXN", exitFine, "2 new, 0 changed, 0 unchanged, 0 skipped; nothing was changed yet"},
		{"list", exitFine, "no articles"},
		{"import --currency MXN --yes", exitFine, "2 new, 0 changed, 0 unchanged, 0 skipped; saved"},
		{"import --json", exitFine, `"unchanged": 2`},
		{"list --low", exitFine, "3 (low)"},
		{"list b", exitFine, "8.00 MXN"},
		{"export", exitFine, "\nA,Agua,12.50,MXN,3,5,piece,0%,,no,,,0%,yes\n"},
		{"import --column price=stock --column price=minimum", exitUsage, ""},
		{"import --column price=minimum --column stock=- --yes", exitFine, "columns left out: price, stock"},
		{"import", exitFine, "as you chose them"},
	} {
		b, args := newBench(), strings.Fields("articles "+c.args)
		if args[1] == "import" {
			args = append(args, filepath.Join(dir, "a.csv"))
		}
		if code := b.run(append(args, "--db", db)...); code != c.code || !strings.Contains(b.out.String(), c.says) {
			t.Errorf("%s ends with %d: %s%s", c.args, code, &b.out, &b.err)
		}
	}
}

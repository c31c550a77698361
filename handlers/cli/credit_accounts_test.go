package cli

import (
	"strings"
	"testing"

	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
)

func TestCreditAccounts(t *testing.T) {
	testrun.Slow(t, "runs many commands")
	b, path := newBench(), storetest.Path(t)
	for _, c := range [][2]string{
		{"mode account", "on account"},
		{"set Toño 50 MXN", "on account"},
		{"set TONO 5000 MXN", "Toño has credit up to 5000.00"},
		{"charge tono 2000 MXN --id N-1", "owes 2000.00 MXN"},
		{"pay tono 2500 MXN --id R-1 --note cash", "500.00 MXN in their favour"},
		{"pay tono 2500.00 MXN --id R-1", "counts once: Toño has 500.00"},
		{"customers ono --owing", "5500.00 MXN"},
		{"history tono", "cash"},
		{"undo tono --id R-1", "payment R-1 taken back: Toño owes 2000.00 MXN"},
		{"undo tono --id R-1", "was taken back before, and counts once: Toño owes 2000.00 MXN"},
		{"history tono", "payment taken back"},
		{"mode order tono", "each order alone"},
		{"name C-2 Tono", `also has "Toño"`},
	} {
		if got := b.must(t, append(strings.Fields("credit "+c[0]), "--db", path)...); !strings.Contains(got, c[1]) {
			t.Errorf("credit %s says %q, want %q", c[0], got, c[1])
		}
	}
}

func TestSlipsOfTheHandAreCaught(t *testing.T) {
	testrun.Slow(t, "runs many commands")
	run := commandsOn(t, storetest.Path(t))
	run(0, "on account", "credit", "mode", "account")
	run(0, "the machine's days", "report", "day")
	run(2, "write 1500 or 1.50", "credit", "pay", "Z", "1.500", "MXN", "--id", "x")
	run(0, "Z", "credit", "set", "Z", "5", "KWD")
	run(0, "1.500 KWD", "credit", "pay", "Z", "1.500", "KWD", "--id", "x")
	run(2, "with a space", "credit", "pay", "Z", "1.500", "KWD", "--id", "x ")
	run(1, "is not on the account", "credit", "pay", "Z", "1", "KWD", "--id", "y", "--order", "O")
	run(1, "no such payment", "credit", "undo", "Z", "--id", "y")
	run(2, "give --id", "credit", "undo", "Z")
	run(2, "with a space", "order", "refund", "O", "1", "--id", "x ")
}

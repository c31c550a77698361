package cli

import (
	"fmt"
	"strings"
	"testing"
)

func TestForgetAsksAtATerminal(t *testing.T) {
	b, path := newShop(t)
	other := newBench()
	limit := func(currency string) {
		if code := other.run("credit", "set", "CUS-8", "1.00", currency, "--db", path); code != 0 {
			t.Fatal(other.err.String())
		}
	}
	limit("MXN")
	for _, c := range []struct {
		answer, meanwhile string
		code              int
		says              string
	}{
		{"", "", 1, "nothing was done"},
		{"y", "USD", 1, "has changed after the preview"},
		{"y", "", 0, "credit limits 2"},
	} {
		ours, theirs := newTerminal(t)
		asked := &answering{atQuestion: func() {
			if c.meanwhile != "" {
				limit(c.meanwhile)
			}
			fmt.Fprintln(ours, c.answer)
		}}
		b.program.Stdin, b.program.Stderr = theirs, asked
		code := b.run("forget", "CUS-8", "--db", path)
		said := asked.String()
		if code != c.code || !strings.HasPrefix(said, "would forget CUS-8") || !strings.Contains(said, c.says) {
			t.Errorf("%+v: exits %d: %s", c, code, said)
		}
	}
	if code := other.run("forget", "CUS-8", "--db", path); !strings.Contains(other.err.String(), "there is no customer") {
		t.Errorf("exits %d: %s", code, other.out.String())
	}
}

// answering is the standard error of a terminal at which a person answers.
type answering struct {
	strings.Builder
	atQuestion func()
}

func (a *answering) Write(b []byte) (int, error) {
	if strings.HasSuffix(string(b), "[y/N] ") {
		a.atQuestion()
	}
	return a.Builder.Write(b)
}

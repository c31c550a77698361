package setup

import (
	"context"
	"errors"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestEditKeepsTheRest(t *testing.T) {
	for name, c := range map[string]struct {
		before, kind, name string
		set                assignment
		after              string // "" for ErrByHand
	}{
		"a value":          {"# a\n[refund] # b\nurl   = 'x#y' # c\n", "refund", "refund", assignment{"url", `"\ñ`}, "# a\n[refund] # b\nurl   = \"\\\"\\\\ñ\" # c\n"},
		"a new key":        {"[refund]\nsend = '''\n[alert]\nurl = 1'''\n\n# a\n[alert]\n", "refund", "refund", assignment{"url", "u"}, "[refund]\nsend = '''\n[alert]\nurl = 1'''\nurl = \"u\"\n\n# a\n[alert]\n"},
		"a long list":      {"[refund]\nlimit = [\n 'a',\n] # c\n", "refund", "refund", assignment{"limit", []any{"b", "c"}}, "[refund]\nlimit = [\"b\", \"c\"] # c\n"},
		"a removed key":    {"[refund]\nrate = 0 # why\nurl = 'u'\n", "refund", "refund", assignment{"rate", nil}, "[refund]\n# why\nurl = 'u'\n"},
		"a flat key":       {"alert-url = 'a'\n", Alert, Alert, assignment{"url", "b"}, "alert-url = \"b\"\n"},
		"from Notepad":     {"\ufeffa = 1\r\nb = 2", Alert, Alert, assignment{"url", "b"}, "\ufeffa = 1\r\nb = 2\r\n\r\n[alert]\r\nurl = \"b\"\r\n"},
		"a Windows path":   {"[alert]\n", Alert, Alert, assignment{"token-file", `C:\Users\new`}, "[alert]\n" + `token-file = "C:\\Users\\new"` + "\n"},
		"a second source":  {"[[source]]\nname = 'a'\n[[source]]\nname = 'b'\n[source.pull]\n", Source, "b", assignment{"trial", true}, "[[source]]\nname = 'a'\n[[source]]\nname = 'b'\ntrial = true\n[source.pull]\n"},
		"an inline value":  {"[refund]\nwith = { a = '1', b = '2' }\n", "refund", "refund", assignment{"with.a", "3"}, "[refund]\nwith = { a = \"3\", b = '2' }\n"},
		"a second gateway": {"[refund] # a\nurl = 'u'\n", "refund", "", assignment{"url", "v"}, "[[refund]] # a\nurl = 'u'\n\n[[refund]]\nurl = \"v\"\n"},
		"a dotted effect":  {"[effect.a.b]\nurl = 'u'\n[effect.a.c]\nurl = 'v'\n", Effect, "a.b", assignment{"rate", "0"}, "[effect.a.b]\nurl = 'u'\nrate = \"0\"\n[effect.a.c]\nurl = 'v'\n"},
		"a quoted effect":  {"[effect.'a.b']\nurl = 'u'\n", Effect, "a.b", assignment{"url", "v"}, "[effect.'a.b']\nurl = \"v\"\n"},
		"an inline table":  {"refund = { url = 'u' }\n", "refund", "refund", assignment{"rate", "0"}, ""},
	} {
		d, _ := decode(c.before)
		table, err := d.find(c.kind, c.name)
		if err != nil {
			t.Fatal(name, err)
		}
		if got, err := table.edit(c.before, []assignment{c.set}); got != c.after {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
}

func TestRemoveTakesOneTable(t *testing.T) {
	const before = "# a\n[[source]]\nname = 'a'\nwith = { b = 'c' }\n[source.pull]\nevery = '1m'\n# b\n[[source]]\nname = 'b'\n"
	d, _ := decode(before)
	first := d.tables(Source)[0]
	if got, err := first.remove(before); got != "# a\n# b\n[[source]]\nname = 'b'\n" {
		t.Errorf("%q, %v", got, err)
	}
	if got := first.deletions(before); !slices.Equal(got, []Step{{"delete", 2, 6, ""}}) {
		t.Error(got)
	}
}

// during is a next start that takes every text, and runs a function during its check.
type during struct {
	NextStart
	do func()
}

func (d during) Check(context.Context, []byte) ([]string, error) { d.do(); return nil, nil }

// An edit between the check and the rename stands, and leaves no secret behind.
func TestEditDuringTheCheckStands(t *testing.T) {
	path := filepath.Join(t.TempDir(), "comanda.toml")
	write := func(text string) {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("managed = true\n")
	e := New(Options{Path: path, Targets: []string{"refund"}, Next: during{do: func() { write("managed = true\n# mine\n") }}})
	file, _, _ := e.read()
	_, err := e.Apply(t.Context(), Change{Ref: Ref{"refund", "refund", "stripe"}, Version: file.Version, Untested: true, Inputs: url.Values{"token": {"t"}}})
	text, _ := os.ReadFile(path)
	left, _ := os.ReadDir(filepath.Dir(path))
	if !errors.Is(err, ErrChanged) || !strings.HasSuffix(string(text), "# mine\n") || len(left) != 2 { // with the lock
		t.Errorf("%v, %q, %v", err, text, left)
	}
}

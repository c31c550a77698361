package db

import "testing"

func TestSameSQL(t *testing.T) {
	for _, c := range []struct {
		a, b string
		same bool
	}{
		{"CREATE TABLE t (a,b)", "CREATE TABLE \"t\" (\r\n  a, -- it's first\n  b /* last */\n)", true},
		{"CHECK (a > 0)", "CHECK (a >= 0)", false},
		{"a NOT NULL", "a NOTNULL", false},
		{"DEFAULT 'a b'", "DEFAULT 'a  b'", false},
		{"DEFAULT '-- a'", "DEFAULT '-- b'", false},
		{"DEFAULT 'a'", "DEFAULT a", false},
		{"a UNIQUE", "a -- UNIQUE", false},
		{"a UNIQUE", `"a UNIQUE"`, false},
		{"a", "a 'unclosed", false},
		{"a", "", false},
	} {
		if got := SameSQL(c.a, c.b); got != c.same {
			t.Errorf("SameSQL(%q, %q) = %t", c.a, c.b, got)
		}
	}
}

func TestCompactSQLKeepsLiterals(t *testing.T) {
	got := compactSQL("a    TEXT DEFAULT 'it''s  -- kept', -- isn't kept\n\n    b/* nor this */INTEGER")
	want := "a TEXT DEFAULT 'it''s  -- kept',\n b INTEGER"
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

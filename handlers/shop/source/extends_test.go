package source

import "testing"

func TestAPresetHoldsOnlyItsDifferencesFromTheOneThatItExtends(t *testing.T) {
	const first = "# A shop.\n\nabout = \"one\"\n\n# Old.\nmap = '''\n[pull]\nnext = 1'''\n\n[pull]\nlist = \"a\"\nnext = \"link\"\n"
	const second = "# With lines.\n\nextends = \"shop@1\"\n\n# New.\nmap = '''\n.'''\nauth = \"basic\"\n\n[pull]\nnext = \"b\"\n\n[with]\nlines = \"own\"\n"
	const want = "# A shop.\n# With lines.\n\nabout = \"one\"\n\n# New.\nmap = '''\n.'''\nauth = \"basic\"\n\n[pull]\nlist = \"a\"\nnext = \"b\"\n\n[with]\nlines = \"own\"\n"
	if got, err := Extended(second, func(string) (string, error) { return first, nil }); err != nil || got != want {
		t.Errorf("got %v\n%s\nwant\n%s", err, got, want)
	}
}

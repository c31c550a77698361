package httpjson

import (
	"net/http/httptest"
	"strings"
	"testing"
)

func TestReadGivesUTF8(t *testing.T) {
	const refused = ""
	for _, c := range []struct{ parameter, body, want string }{
		{"", "\ufeff\"é\"", `"é"`},
		{"", "\xff\xfe\"\x00\xe9\x00\"\x00", `"é"`},
		{"; charset=ISO-8859-1", "\"\xe9\"", `"é"`},
		{"", "\"\xe9\"", refused},
	} {
		r := httptest.NewRequest("POST", "/", strings.NewReader(c.body))
		r.Header.Set("Content-Type", "application/json"+c.parameter)
		got, err := Read(r)
		if (err != nil) != (c.want == refused) || (err == nil && string(got) != c.want) {
			t.Errorf("%q%s gives %q, %v", c.body, c.parameter, got, err)
		}
	}
}

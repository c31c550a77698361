package console

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"comanda/handlers/console/internal/orders"
	"comanda/handlers/console/internal/page"
)

// A body is indented as json.Indent does it, and stays text when it is none.
func TestPretty(t *testing.T) {
	t.Parallel()
	for _, body := range []string{`{"a":[1.10,{"b":"x\"[,:{"}],"c":{},"d":[ ],"e":[[]],"f":"\\"}`, ` [ ] `, `7`, `"<script>"`, `[{"a":null},true]`} {
		var want bytes.Buffer
		if err := json.Indent(&want, []byte(strings.TrimSpace(body)), "", "  "); err != nil {
			t.Fatal(err)
		}
		if got := page.Pretty([]byte(body)); got != want.String() {
			t.Errorf("%s\ngot  %s\nwant %s", body, got, want.String())
		}
	}
	if got := page.Pretty([]byte("a=1&b=\xff\x00")); got != "a=1&b=\uFFFD\u2400" {
		t.Errorf("a form is shown as %q", got)
	}
}

// Nesting makes no page of gigabytes.
func TestPrettyIsBounded(t *testing.T) {
	t.Parallel()
	deep := strings.Repeat("[", 9000) + strings.Repeat("1,", 100_000) + "1" + strings.Repeat("]", 9000)
	for _, body := range []string{deep, strings.Repeat("a", 1<<20)} {
		if text, whole := page.Indented([]byte(body), orders.ShownBody); whole || len(text) > 2*orders.ShownBody {
			t.Errorf("%d bytes are shown, the whole: %t", len(text), whole)
		}
	}
}

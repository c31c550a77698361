package cli

import (
	"slices"
	"testing"

	"comanda/handlers/settings"
)

func TestAllowOrigin(t *testing.T) {
	b := newBench()
	if code := b.run("serve", "--allow-origin", "HTTPS://Till.Example:443/, http://127.0.0.1:05173", "--allow-origin", "https://till.example,http://[FD12:0::1]:80,http://localhost:8081/"); code != 0 {
		t.Fatal(b.err.String())
	}
	want := []string{"https://till.example", "http://127.0.0.1:5173", "http://[fd12::1]", "http://localhost:8081"}
	if got := b.asked.(settings.ServeConfig).Webhooks.AllowOrigins; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
	for wrong, says := range map[string]string{
		"*": "every page", "null": "sandboxed", "NULL": "sandboxed", "till.example": "scheme and host", "till.example:443": "scheme and host", "//till.example": "scheme and host", "https://": "scheme and host", "ftp://till.example": "scheme and host",
		"file:///till.html": "scheme and host", "https://Till.example/till": "write https://till.example alone", "https://till.example?x": "alone", "https://till.example#x": "alone", "https://ana@till.example": "alone",
		"https://*.example": "patterns", "https://café.example": "xn--", "https://till.example.": "browsers write otherwise", "https://till.example:0": "1 to 65535", "https://till.example:99999": "1 to 65535",
	} {
		b.failed(t, exitUsage, says, "serve", "--allow-origin", wrong)
	}
	newBench("COMANDA_ALLOW_ORIGIN=*").failed(t, exitUsage, "COMANDA_ALLOW_ORIGIN", "serve")
}

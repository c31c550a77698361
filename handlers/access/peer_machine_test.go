package access

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestOnThisMachine(t *testing.T) {
	const box, phone = "192.0.2.10", "192.0.2.77"
	for _, c := range []struct {
		peer, header, value string
		want                bool
	}{
		{peer: "127.0.0.1", want: true},
		{peer: box, want: true},
		{peer: phone},
		{peer: "127.0.0.1", header: "X-Forwarded-For", value: "127.0.0.1", want: true},
		{peer: "127.0.0.1", header: "X-Forwarded-For", value: phone},
		{peer: "127.0.0.1", header: "Via", value: "1.1 proxy"},
	} {
		ctx := context.WithValue(t.Context(), http.LocalAddrContextKey, &net.TCPAddr{IP: net.ParseIP(box)})
		r := httptest.NewRequestWithContext(ctx, "POST", "/backups/download", nil)
		r.RemoteAddr = c.peer + ":50000"
		if c.header != "" {
			r.Header.Set(c.header, c.value)
		}
		if OnThisMachine(r) != c.want {
			t.Errorf("%+v", c)
		}
	}
}

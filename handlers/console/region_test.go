package console

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"comanda/handlers/console/internal/page"
)

// Money, counts and times are written as the visitor's region writes them.
func TestRegions(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	at := time.Date(2026, time.March, 4, 21, 5, 9, 0, s.console.site.Zone).UnixMilli()
	const mexico, spain = "MXN 120,941.50|12,345|04/03/2026 21:05:09", "120.941,50 MXN|12.345|04/03/2026 21:05:09"
	const anywhere = "MXN 120,941.50|12,345|2026-03-04 21:05:09"
	for _, c := range []struct{ browser, chosen, want string }{
		{"", "", anywhere},
		{";;", "xx", anywhere},
		{"en-GB", "", mexico},
		{"en-US,en;q=0.9", "", "MXN 120,941.50|12,345|03/04/2026 9:05:09 PM"},
		{"en-IN", "", "MXN 1,20,941.50|12,345|04/03/2026 9:05:09 PM"},
		{"es", "", mexico},
		{"es-419,es-ES;q=0.5", "", mexico},
		{"ca,es-es;q=0.9", "", spain},
		{"es-AR", "", "MXN 120.941,50|12.345|04/03/2026 21:05:09"},
		{"en-US,es-ES;q=0.5", "es", spain},
		{"en-US", "es", mexico},
		{"es-ES", "es-MX", mexico},
	} {
		r := httptest.NewRequest(http.MethodGet, "/", nil)
		r.Header.Set("Accept-Language", c.browser)
		r.AddCookie(&http.Cookie{Name: page.LanguageCookie, Value: c.chosen})
		l := s.console.site.LanguageOf(r)
		got := l.Amount("120941.50", "MXN") + "|" + l.Number(12345) + "|" + anyTag.ReplaceAllString(string(l.When(at)), "")
		if got = strings.ReplaceAll(got, "\u00a0", " "); got != c.want {
			t.Errorf("browser %q, chosen %q: %s, want %s", c.browser, c.chosen, got, c.want)
		}
	}
	s.decide("ORD-1")
	cookie := s.get("/language?code=es-AR&from=/orders").wants(http.StatusSeeOther).header.Get("Set-Cookie")
	s.do("GET", "/orders/ORD-1", nil, func(r *http.Request) { r.Header.Set("Cookie", cookie) }).wants(200, "MXN 2.154,00", "Números y fechas: Argentina")
}

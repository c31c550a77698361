package server

import (
	"errors"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/labstack/echo/v4"

	"comanda/handlers/console"
)

func TestBrowsersGetErrorsAsPages(t *testing.T) {
	s := newRig(t, func(o *Options) { o.Console = console.New(console.Options{DB: o.DB}) }).srv
	for _, c := range []struct {
		path, accept, says string
		err                error
	}{
		{"/setup", "text/html,*/*", "Check the address", echo.ErrNotFound},
		{"/day", "text/html", "Something went wrong", errors.New("defect")},
		{"/setup", "*/*", `"status":404`, echo.ErrNotFound},
		{"/api/x", "text/html", `"status":404`, echo.ErrNotFound},
	} {
		r, w := httptest.NewRequest("GET", c.path, nil), httptest.NewRecorder()
		r.Header.Set("Accept", c.accept)
		s.echoError(c.err, s.echo.NewContext(r, w))
		if !strings.Contains(w.Body.String(), c.says) {
			t.Errorf("%s as %s: %s", c.path, c.accept, w.Body)
		}
	}
}

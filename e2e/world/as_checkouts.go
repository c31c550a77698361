package world

import (
	"bytes"
	"io"
	"net/http"
	"strings"

	"comanda/e2e/world/fakestripe"
)

// withCheckouts gives the account every request that names one of its ids, or for which the world has no route. So the world keeps the
// refunds of all other payments, which exist for it whatever their ids.
func withCheckouts(world *http.ServeMux, account *fakestripe.Account) http.Handler {
	return http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(io.LimitReader(r.Body, maxBody+1)) // the handler meets the error or the limit again
		r.Body = io.NopCloser(io.MultiReader(bytes.NewReader(body), r.Body))
		_, pattern := world.Handler(r)
		isOfStripe := strings.HasPrefix(r.URL.Path, "/v1/") || strings.HasPrefix(r.URL.Path, fakestripe.PagesPath)
		if isOfStripe && (pattern == "" || account.IsNamedIn(r.URL.RequestURI()) || account.IsNamedIn(string(body))) {
			account.ServeHTTP(out, r)
			return
		}
		world.ServeHTTP(out, r)
	})
}

//go:build integration

package postgres

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/pgtest"
)

// The recipe of effects.md, by a role that has no other right, for an ordered effect whose service refuses the first try.
func TestInsertRecipeOnPostgres(t *testing.T) {
	pgtest.Long(t)
	t.Parallel()
	page, address := e2etest.ReadText(t, "../../handlers/manual/effects.md"), pgtest.URL(t)
	u := must(url.Parse(address))(t)
	name := u.Query().Get("search_path") // of the schema, and of the role
	var recipe []string
	for _, m := range regexp.MustCompile("```sql\n([^`]+)```").FindAllStringSubmatch(page, -1) {
		recipe = append(recipe, strings.NewReplacer("comanda", name, "TO app", "TO "+name).Replace(m[1]))
	}

	keys, refused := make(chan string, 10), new(atomic.Bool)
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		keys <- strings.Trim(r.Header.Get("Idempotency-Key"), `"`)
		if !refused.Swap(true) {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		_, _ = io.WriteString(w, `{"id":"m_1"}`)
	}))
	defer service.Close()
	p := shoptest.OnURL(t, e2etest.BuiltProgram(t), address)
	settings := filepath.Join(t.TempDir(), "comanda.toml")
	e2etest.WriteText(t, settings, "[effect.user.created]\nordered = true\nkey-ttl = \"24h\"\nurl = \""+service.URL+"\"\n")
	server := must(p.Serve("", "--config", settings, "--shop", "none"))(t)

	session := func(text string) *harness.Outside {
		s := must(harness.OpenOutside(address))(t)
		t.Cleanup(func() { _ = s.Close() })
		must(s.Exec(t.Context(), text))(t)
		return s
	}
	owner := session(`SELECT 1`)
	if _, err := owner.Exec(t.Context(), `CREATE ROLE `+name); err != nil {
		t.Skipf("the tests' role can't make another: %v", err)
	}
	defer owner.Exec(t.Context(), `DROP OWNED BY `+name+`; DROP ROLE `+name)
	must(owner.Exec(t.Context(), recipe[0]))(t)
	// The role may make no lasting table, so the recipe's own becomes a temporary one.
	// A table of the application's that has the name of one of comanda's must not stand in for it.
	asApp := `SET search_path = pg_temp, public; SET ROLE ` + name + `; CREATE TEMP TABLE arrivals (n int)`
	late, first := session(asApp), session(asApp)

	open := strings.NewReplacer("BEGIN", "BEGIN ISOLATION LEVEL SERIALIZABLE", "welcome:user-2", "welcome:late", "COMMIT;", "").Replace(recipe[1])
	must(late.Exec(t.Context(), open))(t)
	if a := must(p.Client.Order(t.Context(), server.URL, harness.OrderBody("EVT-2", "ORD-2", "CUS-7", "1.00", harness.Line{SKU: "SKU", Quantity: 1})))(t); a.Code >= 300 {
		t.Errorf("an order beside the open transaction: %+v", a)
	}
	must(first.Exec(t.Context(), recipe[1]+recipe[1]))(t)
	must(late.Exec(t.Context(), `COMMIT`))(t)

	e2etest.Await(t, address, prove.SQLWaiting, "0")
	var sent []string
	for len(keys) > 0 {
		sent = append(sent, <-keys)
	}
	if want := []string{"welcome:user-2", "welcome:user-2", "welcome:late"}; !slices.Equal(sent, want) {
		t.Errorf("the service got %v, want %v", sent, want)
	}
}

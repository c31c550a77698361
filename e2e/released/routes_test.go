//go:build integration

package released

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/harness"
	"comanda/e2e/internal/prove"
)

// routeFace reads a server's own OpenAPI document: what each route takes, and what it answers.
func routeFace(t *testing.T, server *harness.Child) (face []string) {
	t.Helper()
	doc := must(openapi3.NewLoader().LoadFromData(e2etest.Fetched(t, server, "/openapi.json")))(t)
	for path, item := range doc.Paths.Map() {
		for method, op := range item.Operations() {
			route := fmt.Sprintf("routes\t%s %s", method, path)
			face = append(face, route)
			face = append(face, parameterFace(route, append(slices.Clone(item.Parameters), op.Parameters...))...)
			if op.RequestBody != nil {
				face = append(face, contentFace(route+"\ttakes", op.RequestBody.Value.Content, true)...)
			}
			for status, answer := range op.Responses.Map() {
				if problem := answer.Value.Content["application/problem+json"]; problem != nil {
					face = append(face, problemFace(route, status, problem.Schema.Value)...)
					continue
				}
				face = append(face, contentFace(route+"\tanswers "+status, answer.Value.Content, false)...)
			}
		}
	}
	return face
}

// parameterFace are a route's parameters. Those that have to be given stand in one line, so that another one is a change.
func parameterFace(route string, parameters openapi3.Parameters) (face []string) {
	needed := []string{}
	for _, p := range parameters {
		face = append(face, fmt.Sprintf("%s\t%s parameter %s", route, p.Value.In, p.Value.Name))
		if p.Value.Required {
			needed = append(needed, p.Value.Name)
		}
	}
	slices.Sort(needed)
	return append(face, fmt.Sprintf("%s\tneeds parameters %q", route, needed))
}

// problemFace are the types of the problems that a route answers with a status. Their fields stand once, for all routes.
func problemFace(route, status string, s *openapi3.Schema) (face []string) {
	fields := schemaFace("problems", s, false)
	if status == "default" {
		return fields
	}
	for _, line := range fields {
		if _, kind, ok := strings.Cut(line, "can be /problems/"); ok {
			face = append(face, fmt.Sprintf("%s\tanswers %s /problems/%s", route, status, kind))
		}
	}
	return face
}

func contentFace(before string, content openapi3.Content, taken bool) (face []string) {
	for kind, media := range content {
		face = append(face, before+" "+kind)
		if media.Schema != nil {
			face = append(face, schemaFace(before+" "+kind, media.Schema.Value, taken)...)
		}
	}
	return face
}

// schemaFace are the fields of a body with their types and words. A body that the server takes has the fields that a
// sender has to give in one line; in one that it answers, a field that may be absent has a question mark.
func schemaFace(before string, s *openapi3.Schema, taken bool) (face []string) {
	if taken && s.Properties != nil {
		needed := slices.Clone(s.Required)
		slices.Sort(needed)
		face = append(face, fmt.Sprintf("%s\tneeds %q", before, needed))
	}
	for _, word := range s.Enum {
		face = append(face, fmt.Sprintf("%s\tcan be %v", before, word))
	}
	for name, field := range s.Properties {
		at := before + "\t" + name
		if !taken && !slices.Contains(s.Required, name) {
			at += "?"
		}
		if field.Value.Type != nil {
			at += " " + strings.Join(*field.Value.Type, ", ")
		}
		if field.Value.Nullable {
			at += " or null"
		}
		face = append(face, at)
		face = append(face, schemaFace(at, field.Value, taken)...)
	}
	if s.Items != nil {
		face = append(face, schemaFace(before, s.Items.Value, taken)...)
	}
	for _, part := range slices.Concat(s.AllOf, s.OneOf, s.AnyOf) {
		face = append(face, schemaFace(before, part.Value, taken)...)
	}
	return face
}

var bookmarks = []string{
	"/", "/rail", "/rail?status=dead", "/tickets/1", "/orders", "/orders/ORD-1", "/orders/ORD-1/receipt", "/attention", "/graph", "/truth",
	"/relay", "/search?q=ORD-1", "/login", "/sessions", "/schemas/order.json",
	"/day", "/customers", "/customers/CUS-8", "/orders/ORD-2/slip", "/sources", "/deliveries", "/waiting", "/centre", "/reconcile", "/credit/import",
	"/settings", "/manual", "/manual/returns",
	"/till", "/till/drawer", "/till/return", "/articles", "/articles/import", "/articles/export", "/restore", "/manual/sell",
	"/reports", "/reports/articles", "/reports/cashiers", "/reports/debts", "/articles/prices", "/settings/stock", "/technical", "/manual/effects",
}

// pageFace are the console's pages, which people have bookmarks of, and the receipt, which scripts fetch.
func pageFace(t *testing.T, server *harness.Child, pages []string) (face []string) {
	t.Helper()
	for _, path := range pages {
		res := must(http.Get(server.URL + path))(t)
		res.Body.Close()
		face = append(face, fmt.Sprintf("pages\t%s: %d %s", path, res.StatusCode, res.Header.Get("Content-Type")))
	}
	return face
}

var metricLine = regexp.MustCompile(`(?m)^# TYPE (comanda_.*)$`)

func metricFace(t *testing.T, server *harness.Child) (face []string) {
	t.Helper()
	for _, m := range metricLine.FindAllSubmatch(e2etest.Fetched(t, server, "/metrics"), -1) {
		face = append(face, "metrics\t"+string(m[1]))
	}
	return face
}

const morePublicTables = `'task_runs', 'returns', 'returns_v', 'movements', 'movements_v', 'part_refunds', 'articles_v', 'stock_moves_v',
	'till_journal_v', 'runs_v', 'run_steps_v'`

// columnFace are the public columns, with what an INSERT has to know of them.
func columnFace(t *testing.T, p *prove.Proof, tables string) (face []string) {
	t.Helper()
	o := must(harness.OpenOutside(p.File))(t)
	defer o.Close()
	for _, row := range must(o.Query(t.Context(), `SELECT m.name, c.name || ' ' || c.type || iif(c."notnull", ' NOT NULL', '')
		|| coalesce(' DEFAULT ' || c.dflt_value, '') FROM sqlite_schema m, pragma_table_xinfo(m.name) c WHERE m.name IN (`+tables+`)`))(t) {
		face = append(face, fmt.Sprintf("columns\t%s\t%s", row[0], strings.TrimSpace(row[1].(string))))
	}
	return face
}

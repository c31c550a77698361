package console

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"comanda/handlers/access"
	"comanda/schema/breakit"
)

// A route that gets a lower level by mistake still works, so no other test would notice.
func TestAccessLevels(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	demo := New(Options{
		DB:     s.db,
		Break:  struct{ breakit.Game }{},
		Sample: func(context.Context) (string, error) { return "", nil },
	})
	defer demo.Close()

	var got []string
	for _, r := range demo.Routes(access.New(access.Options{DB: s.db})) {
		line := fmt.Sprintf("%s %s: %s", r.Path, r.Method, r.Level)
		if r.BeforeCode {
			line += ", also before the one-time code"
		}
		got = append(got, line)
	}
	slices.Sort(got)
	const file = "testdata/access_levels.txt"
	want := strings.Split(strings.TrimSpace(readFile(t, file)), "\n")
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("the routes differ from %s (-want +got):\n%s", file, diff)
	}
}

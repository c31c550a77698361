package outbox_test

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
	"comanda/store/platform"
)

// runOn starts on a file and commits once. Without a clean stop it leaves no lock file either, so only a watermark tells of it.
func runOn(t *testing.T, path string, stopsCleanly bool) outbox.Arrival {
	t.Helper()
	database := open(t, path, db.Options{})
	h, err := database.NewHolder(t.Context(), 1)
	noError(t, err)
	_, err = database.Arrive(t.Context(), h)
	noError(t, err)
	found, err := database.MoveIn(t.Context(), h, "a", false)
	noError(t, err)
	update(t, database, (*outbox.Tx).Touch)
	if stopsCleanly {
		noError(t, database.Depart(t.Context(), h))
	}
	noError(t, errors.Join(h.Close(), database.Close()))
	return found
}

func attributesOf(t *testing.T, path string) []string {
	names := make([]byte, 4096)
	n, err := unix.Listxattr(path, names)
	noError(t, err)
	return strings.FieldsFunc(string(names[:n]), func(r rune) bool { return r == 0 })
}

func TestRestoreInPlaceIsNoticed(t *testing.T) {
	pgtest.FileOnly(t, "copies")
	for name, c := range map[string]struct{ stopsCleanly, resetsAttributes, deletesSidecars bool }{
		"restic":                     {stopsCleanly: true, resetsAttributes: true},
		"restic after a power cut":   {resetsAttributes: true},
		"a copy that deletes others": {stopsCleanly: true, deletesSidecars: true},
		"rsync -aX --delete":         {stopsCleanly: true, resetsAttributes: true, deletesSidecars: true},
	} {
		t.Run(name, func(t *testing.T) {
			path := migratedPath(t)
			runOn(t, path, true)
			if runOn(t, path, true).Copied {
				t.Fatal("an ordinary start has found a copy")
			}
			night, err := os.ReadFile(path)
			noError(t, err)
			sidecars := platform.Sidecars(path)
			if len(attributesOf(t, path)) == 0 || platform.IdentityOf(path).BornAt == 0 {
				t.Skip("the temporary directory keeps no attributes or birth times")
			}

			runOn(t, path, c.stopsCleanly)
			noError(t, os.WriteFile(path, night, 0o600))
			if c.resetsAttributes {
				for _, attribute := range attributesOf(t, path) {
					_ = unix.Removexattr(path, attribute) // the system's own may stay
				}
			}
			if c.deletesSidecars {
				for _, sidecar := range platform.Sidecars(path) {
					noError(t, os.Remove(sidecar))
				}
			}
			for _, sidecar := range sidecars {
				noError(t, os.WriteFile(sidecar, nil, 0o600))
				keepsTimes := c.resetsAttributes
				if keepsTimes {
					noError(t, os.Chtimes(sidecar, time.Time{}, time.Now().Add(-time.Hour)))
				}
			}

			if !runOn(t, path, true).Copied {
				t.Error("the older copy has passed for the file")
			}
			if runOn(t, path, true).Copied || len(platform.Sidecars(path)) != 1 {
				t.Errorf("the next start has found a copy too, or has left %q", platform.Sidecars(path))
			}
		})
	}
}

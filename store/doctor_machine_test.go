package store

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"comanda/store/db"
	"comanda/store/doctor"
	"comanda/store/lab/pgtest"
)

func TestDoctorNamesWhatTheSystemDoesNotTell(t *testing.T) {
	pgtest.FileOnly(t, "the machine and the folder of a file")
	for folder, c := range map[string]struct {
		boot, machine string
		want          []string
	}{
		"shop":     {boot: "first", machine: "counter"},
		"OneDrive": {want: []string{"boot_clock", "synced_folder", "machine_id"}},
	} {
		dir := filepath.Join(t.TempDir(), folder)
		noError(t, os.Mkdir(dir, 0o700))
		db := open(t, filepath.Join(dir, "shop.db"), db.Options{Boot: func() (string, int64) { return c.boot, 1 }})
		checks, err := doctor.Examine(t.Context(), db.Doctor, c.machine)
		noError(t, err)
		var got []string
		for _, check := range checks {
			if slices.Contains([]string{"boot_clock", "synced_folder", "machine_id"}, check.Code) {
				got = append(got, check.Code)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("in %s the doctor reports %q, want %q", folder, got, c.want)
		}
	}
}

package e2e

import (
	"bytes"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"comanda/e2e/internal/shoptest"
	"comanda/store/lab/testrun"
)

// Whatever happens to the file, its owner comes back to a selling shop by pages alone: once by a restore, and once by
// beginning anew. The remains stay.
func TestAccidents(t *testing.T) {
	testrun.Slow(t, "starts a server sixty times")
	t.Parallel()
	for _, a := range shoptest.Accidents {
		for _, killed := range []bool{false, true} {
			t.Run(a.Name+" "+shoptest.OffBy(killed), func(t *testing.T) {
				t.Parallel()
				b := shoptest.NewScreenless(t, t.TempDir())
				comeIn := func() {
					b.Reads(b.Get("/"), a.Says, `action="/code"`)
					b.AnswersAnUnsignedOrder(http.StatusServiceUnavailable)
					b.Reads(b.Upload("/code", "keyfile", []byte(b.Key)), a.Says, "Begin anew")
				}

				remains := b.Suffer(a, killed)
				comeIn()
				opened := b.Upload("/restore", "file", b.Backup)
				b.Reads(b.Post("/restore/act", "do=restore&id="+b.Field(opened, "id")), "The shop is back, with 1 order")
				b.Sells()
				b.HasSetAside(remains)

				remains = b.Suffer(a, killed)
				comeIn()
				b.Reads(b.Post("/restore/act", "do=anew&sure=yes&"+shoptest.OwnersLogin), "begins anew")
				b.Sells()
				b.HasSetAside(remains)
				b.AnswersAnUnsignedOrder(http.StatusUnauthorized)
				b.Reads(b.Get("/readyz"), `"ready":true`)
			})
		}
	}
}

// The lock file of a crash says how many commits the file must have. That is not meant for a new one.
func TestShopFlagBeginsAnewAfterAKill(t *testing.T) {
	testrun.Slow(t, "starts a server three times")
	t.Parallel()
	b := shoptest.NewScreenless(t, t.TempDir())
	b.SwitchOff(false)
	b.Start()
	b.Sells()
	b.SwitchOff(true)
	if err := shoptest.RemoveDatabase(b.Shop.File); err != nil {
		t.Fatal(err)
	}
	b.Server = must(b.Shop.Serve("", "--config", b.Settings, "--shop", "norte"))(t)
	b.Reads(b.Get("/readyz"), `"ready":true`)
	b.AnswersAnUnsignedOrder(http.StatusUnauthorized)
}

// A kill during a repair leaves the damaged file or the repaired one, and the owner's next try ends in her shop.
func TestKillDuringARepair(t *testing.T) {
	testrun.Slow(t, "starts a server three times")
	t.Parallel()
	b := shoptest.NewScreenless(t, t.TempDir())
	b.SwitchOff(false)
	if err := shoptest.ZeroIndex(b.Shop.File, "credit_entries_customer"); err != nil {
		t.Fatal(err)
	}
	remains := must(os.ReadFile(b.Shop.File))(t)
	b.Start()
	b.Upload("/code", "keyfile", []byte(b.Key))
	b.KillDuringRepair()
	b.Start()
	b.Upload("/code", "keyfile", []byte(b.Key))
	if bytes.Equal(must(os.ReadFile(b.Shop.File))(t), remains) {
		b.Post("/restore/act", "do=repair")
	}
	b.Awaits("/readyz", `"ready":true`)
	b.Post("/login", shoptest.OwnersLogin)
	b.Sells()
	b.HasSetAside(map[string][]byte{"": remains})
	if left, _ := filepath.Glob(filepath.Join(filepath.Dir(b.Shop.File), ".comanda-partial-*", "copy")); left != nil {
		t.Errorf("left on the disk: %q", left)
	}
}

package e2e

import (
	"net/http"
	"testing"

	"comanda/e2e/internal/shoptest"
	"comanda/store/testrun"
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

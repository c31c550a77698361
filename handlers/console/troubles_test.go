package console

import (
	"testing"

	"comanda/schema/health"
)

// A trouble for which the pages have no words of their own is shown by its text, in the reader's language.
func TestTroublesSpeakSpanish(t *testing.T) {
	t.Parallel()
	troubles := health.List{health.New(health.DiskFull, ""), health.New(health.BackupFailed, "", "Error", "read-only <file> system")}
	s := newShop(t, func(o *Options) { o.Troubles = func() health.List { return troubles } })
	for _, path := range []string{"/", "/attention"} {
		s.lang = "en"
		s.get(path).wants(200, "Orders can't be taken or carried out", "the disk is full", "the last backup failed: read-only <file> system")
		s.lang = "es"
		s.get(path).wants(200, "El disco está lleno", "Falló el último respaldo: read-only <file> system").lacks("disk is full", "backup failed")
	}
}

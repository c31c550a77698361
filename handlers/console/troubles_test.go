package console

import (
	"testing"

	"comanda/schema/trouble"
)

// A trouble for which the pages have no words of their own is shown by its text, in the reader's language.
func TestTroublesSpeakSpanish(t *testing.T) {
	t.Parallel()
	troubles := trouble.List{trouble.New(trouble.DiskFull, ""), trouble.New(trouble.BackupFailed, "", "Error", "read-only <file> system")}
	s := newShop(t, func(o *Options) { o.Troubles = func() trouble.List { return troubles } })
	for _, path := range []string{"/", "/attention"} {
		s.lang = "en"
		s.get(path).wants(200, "Orders can't be taken or carried out", "the disk is full", "the last backup failed: read-only <file> system")
		s.lang = "es"
		s.get(path).wants(200, "El disco está lleno", "Falló el último respaldo: read-only <file> system").lacks("disk is full", "backup failed")
	}
}

//go:build integration

package browser

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/shoptest"
	"comanda/handlers/access"
	"comanda/handlers/settings"
)

// The disk has died. The owner has a new box, and a phone with the backup and its key.
func TestErrandFromABareBoxToTheRestoredShop(t *testing.T) {
	phone := screen{"phone", 390, 844, "light", "es-MX"}
	p := &person{browser: newBrowser(t), t: t, screen: phone}
	old, saved := shoptest.NewPatient(t), t.TempDir()
	backup, key := filepath.Join(saved, "lunes.tar.age"), filepath.Join(saved, "clave.txt")
	old.Says("", "passwd", "lupe", "--password-file", e2etest.FileWith(t, "a long enough passphrase"))
	old.Says("verified", "backup", "--whole", "--new-key", key, backup)

	p.shop = shoptest.OnFile(t, e2etest.BuiltProgram(t))
	s := must(p.shop.Start("serve", "", []string{"serve", "--setup-addr", "127.0.0.1:0", "--host", e2etest.NetworkName}))(t)
	base := strings.Replace(s.URL, "127.0.0.1", e2etest.NetworkName, 1)
	p.lookLike(t, phone)
	p.must(t, emulation.SetTouchEmulationEnabled(true))
	p.open(t, base)

	p.fill("0000-0000-0000", must(access.ReadCode(settings.CodeFile(p.shop.File)))(t))
	p.press("\r", "Recuperar un respaldo")
	p.tap("Recuperar un respaldo", "Clave de recuperación")
	p.looksRight(t, phone, "restore-choose")
	p.must(t, chromedp.SetUploadFiles("#file", []string{backup}, chromedp.ByQuery))
	p.taps++
	p.tap("Clave de recuperación")
	p.must(t, input.InsertText(string(must(os.ReadFile(key))(t))))
	p.reads("Lo que contiene este respaldo", "Pedidos 3", "Solo ver")
	p.looksRight(t, phone, "restore-opened")
	p.tap("El equipo anterior está apagado", "La tienda está de vuelta, con 3 pedidos", "Su sesión es la de lupe", "Se restauró un respaldo")
	p.finished("restore", 6)

	p.tap("Ya llegaron los pedidos viejos", "comanda está al día")
	p.stayedHome(t, base)
}

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"

	"comanda/handlers/access"
	"comanda/handlers/settings"
)

// The disk has died. The owner has a new box, and a phone with the backup and its key.
func TestErrandFromABareBoxToTheRestoredShop(t *testing.T) {
	phone := screen{"phone", 390, 844, "light", "es-MX"}
	p := &person{browser: newBrowser(t), t: t, screen: phone}
	old, saved := newPatient(t), t.TempDir()
	backup, key := filepath.Join(saved, "lunes.tar.age"), filepath.Join(saved, "clave.txt")
	old.says("", "passwd", "lupe", "--password-file", fileWith(t, "a long enough passphrase"))
	old.says("verified", "backup", "--whole", "--new-key", key, backup)

	p.shop = onFile(t, builtProgram(t))
	s := must(p.shop.start("serve", "", []string{"serve", "--setup-addr", "127.0.0.1:0", "--host", networkName}))(t)
	base := strings.Replace(s.url, "127.0.0.1", networkName, 1)
	p.lookLike(t, phone)
	p.must(t, emulation.SetTouchEmulationEnabled(true))
	p.open(t, base)

	p.fill("0000-0000-0000", must(access.ReadCode(settings.CodeFile(p.shop.file)))(t))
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

func fileWith(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

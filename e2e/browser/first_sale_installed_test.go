//go:build integration && comanda_release

package browser

import (
	"os"
	"testing"
)

// TestBoxFirstSale in package box runs this on the network of a box, with the address and the code that it has printed.
func TestFirstSaleOnAnInstalledBox(t *testing.T) {
	n := newNewcomer(t, newBrowser(t), os.Getenv("BOX_ADDRESS"))
	n.arrives("Ponga en marcha", "code")
	n.fill("code", os.Getenv("BOX_CODE"))
	n.touch("main button", "Continuar")
	n.sellsFirstArticle()
	n.open(t, n.base+"/settings")
	n.touch("main a", "Conectar un dispositivo")
	n.arrives("Más cajas", "network")
	n.sees("figcaption", n.base)
	n.stayedHome(t, n.base)
}

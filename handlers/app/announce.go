package app

import (
	"comanda/handlers/internal/ops/winapp"
)

// announce tells the window or the Windows service, if there is one, where a browser finds this server.
func (a *Appliance) announce() {
	if a.env.process == nil || a.env.process.ready == nil {
		return
	}
	console := a.server.endpoints[0]
	pair := a.server.keys.Pair
	a.env.process.ready(winapp.BrowserURL(console.Base, pair.NameFor(console.Addr())))
}

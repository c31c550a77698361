package app

import "comanda/handlers/ops/winapp"

// announce tells the window or the Windows service, if there is one, where a browser finds this server.
func (a *Appliance) announce() {
	if a.env.process == nil || a.env.process.ready == nil {
		return
	}
	a.env.process.ready(a.browserURL())
}

func (a *Appliance) browserURL() string {
	console := a.server.endpoints[0]
	return winapp.BrowserURL(console.Base, a.server.keys.Pair.NameFor(console.Addr()))
}

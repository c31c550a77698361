package app

import (
	"slices"

	"comanda/schema/health"
)

// troubles asks each part of the appliance for the watchdog, in the order in which /readyz tells them. No part may block.
func (a *Appliance) troubles() health.List {
	return slices.Concat(a.startTroubles(), a.versions.Problems(), a.node.Deployment.Problems(), a.node.AppDB.Problems(),
		a.credentialTroubles(), a.server.troubles())
}

// startTroubles says how the start found the database. A stand-in is always held, which is no news beside its own reason.
func (a *Appliance) startTroubles() health.List {
	if len(a.standIn) > 0 {
		return a.standIn
	}
	return a.node.Boot.Problems()
}

// credentialTroubles has the targets' files of secrets that could not be read again.
func (a *Appliance) credentialTroubles() (all health.List) {
	for _, c := range a.credentials {
		all = append(all, c.troubles()...)
	}
	return all
}

// troubles are those of the deciding half. A relay has none.
func (s *testServer) troubles() (all health.List) {
	if s == nil {
		return nil
	}
	if s.keeper != nil {
		all = s.keeper.Problems()
	}
	all = slices.Concat(all, s.uploader.Problems(), s.keys.Problems(), s.backups.Problems(), s.handlers.Inbox().Problems())
	if s.config.Exposed() {
		all = append(all, health.New(health.Exposed, ""))
	}
	return all
}

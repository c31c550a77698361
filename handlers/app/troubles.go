package app

import (
	"slices"

	"comanda/schema/trouble"
)

// troubles asks each part of the appliance for the watchdog, in the order in which /readyz tells them. No part may block.
func (a *Appliance) troubles() trouble.List {
	return slices.Concat(a.startTroubles(), a.versions.TroubleList(), a.node.Deployment.TroubleList(), a.node.AppDB.TroubleList(),
		a.credentialTroubles(), a.server.troubles())
}

// startTroubles says how the start found the database. A stand-in is always held, which is no news beside its own reason.
func (a *Appliance) startTroubles() trouble.List {
	if len(a.standIn) > 0 {
		return a.standIn
	}
	return a.node.Boot.TroubleList()
}

// credentialTroubles has the targets' files of secrets that could not be read again.
func (a *Appliance) credentialTroubles() (all trouble.List) {
	for _, c := range a.credentials {
		all = append(all, c.troubles()...)
	}
	return all
}

// troubles are those of the deciding half. A relay has none.
func (s *testServer) troubles() (all trouble.List) {
	if s == nil {
		return nil
	}
	if s.keeper != nil {
		all = s.keeper.TroubleList()
	}
	all = slices.Concat(all, s.uploader.TroubleList(), s.keys.TroubleList(), s.backups.TroubleList(), s.handlers.Inbox().TroubleList())
	if s.config.Exposed() {
		all = append(all, trouble.New(trouble.Exposed, ""))
	}
	return all
}

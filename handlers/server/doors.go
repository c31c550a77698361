package server

import "comanda/handlers/shop/triage"

func doorsOf(opt Options) triage.Doors {
	doors := triage.Doors{RefundsBy: opt.RefundsBy}
	for _, s := range opt.Sources {
		if s.Mapping != nil && !s.AddsTickets() {
			doors.Sources = append(doors.Sources, s.Name)
		}
	}
	return doors
}

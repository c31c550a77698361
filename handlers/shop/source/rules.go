package source

import (
	"comanda/handlers/shop/apiversion"
	"comanda/handlers/shop/mapping"
	"comanda/schema/jq"
)

// Rules are how the source's deliveries are read, for mapping.Compile.
func (c Config) Rules() mapping.Rules {
	return mapping.Rules{Each: jq.InZone(c.Each, c.Zone), Ask: jq.InZone(c.Ask, c.Zone), Map: jq.InZone(c.Map, c.Zone),
		AskOptional: c.AskOptional, MinorUnits: c.MinorUnits, With: c.With, URL: c.URL, CopiesNothing: c.CopiesNothing, Tickets: c.AddsTickets()}
}

// Version is that of the vendor's API.
func (c Config) Version() apiversion.Version {
	addresses := []string{c.Ask}
	if c.Pull != nil {
		addresses = append(addresses, c.Pull.List)
	}
	if c.Records != nil {
		addresses = append(addresses, c.Records.List)
	}
	return apiversion.Version{Of: "source " + c.Name, WrittenFor: c.WrittenFor, Chosen: c.APIVersion, Ends: c.APIEnds}.NamedIn(c.APIHeaders, addresses...)
}

// checkRules tells of each expression that does not compile. The preset of comanda's own format has none.
func (c Config) checkRules(all *problems) {
	if c.Map == "" {
		return
	}
	_, err := mapping.Compile(c.Rules())
	if err == nil {
		return
	}
	faults := []error{err}
	if several, ok := err.(interface{ Unwrap() []error }); ok {
		faults = several.Unwrap()
	}
	for _, fault := range faults {
		key := "map"
		if named, knows := fault.(interface{ Setting() string }); knows {
			key = named.Setting()
		}
		all.add(key, "%s", fault)
	}
}

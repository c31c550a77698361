package page

import (
	"regexp"
	"strings"

	"comanda/store/outbox"
)

// A row keeps who made it as a short English text, which audit trails hash. The pages word that text, and nothing else
// depends on how it is read here.
var (
	// As package access names a visitor: "console as lupe from 127.0.0.1", "api token office from ::1", "console 127.0.0.1".
	whoVisits = regexp.MustCompile(`^(console|api) (?:(as|token|with the code) (?:(.+) )?from )?(\S+)$`)
	// "beto at till 1", or "at till 1" where nobody logs in.
	whoAtTill = regexp.MustCompile(`^(?:(.+?) )?at till (.+)$`)
)

// Who words the maker of a row. A text of no known form is a name, and stays.
func (l *Language) Who(stored string) string {
	if parts := whoVisits.FindStringSubmatch(stored); parts != nil {
		return l.visitor(parts[1], parts[2], parts[3])
	}
	if parts := whoAtTill.FindStringSubmatch(stored); parts != nil {
		return l.Say("who.at_till", "Name", parts[1], "Till", parts[2])
	}
	if user, found := strings.CutPrefix(stored, "cli "); found {
		return l.Say("who.in_terminal", "Name", user)
	}
	return stored
}

func (l *Language) visitor(door, proof, name string) string {
	switch proof {
	case "as":
		return name
	case "token":
		return l.Say("who.with_token", "Name", name)
	case "with the code":
		return l.Say("who.with_code")
	}
	if door == "api" {
		return l.Say("who.api")
	}
	return l.Say("who.console")
}

// LoggedWho is who for a line of the operator log, which also tells a visitor's address and the program's own acts.
func (l *Language) LoggedWho(a outbox.OperatorAction) string {
	if parts := whoVisits.FindStringSubmatch(a.Who); parts != nil {
		return l.Who(a.Who) + " (" + parts[4] + ")"
	}
	return l.SayOr("who.itself."+a.Who, l.Who(a.Who))
}

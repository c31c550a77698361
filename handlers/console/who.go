package console

import (
	"regexp"
	"strings"

	"comanda/store"
)

// A row keeps who made it as a short English text, which audit trails hash. The pages word that text, and nothing else
// depends on how it is read here.
var (
	// As package access names a visitor: "console as lupe from 127.0.0.1", "api token office from ::1", "console 127.0.0.1".
	whoVisits = regexp.MustCompile(`^(console|api) (?:(as|token|with the code) (?:(.+) )?from )?(\S+)$`)
	// "beto at till 1", or "at till 1" where nobody logs in.
	whoAtTill = regexp.MustCompile(`^(?:(.+?) )?at till (.+)$`)
)

// who words the maker of a row. A text of no known form is a name, and stays.
func (l *language) who(stored string) string {
	if parts := whoVisits.FindStringSubmatch(stored); parts != nil {
		return l.visitor(parts[1], parts[2], parts[3])
	}
	if parts := whoAtTill.FindStringSubmatch(stored); parts != nil {
		return l.say("who.at_till", "Name", parts[1], "Till", parts[2])
	}
	if user, found := strings.CutPrefix(stored, "cli "); found {
		return l.say("who.in_terminal", "Name", user)
	}
	return stored
}

func (l *language) visitor(door, proof, name string) string {
	switch proof {
	case "as":
		return name
	case "token":
		return l.say("who.with_token", "Name", name)
	case "with the code":
		return l.say("who.with_code")
	}
	if door == "api" {
		return l.say("who.api")
	}
	return l.say("who.console")
}

// loggedWho is who for a line of the operator log, which also tells a visitor's address and the program's own acts.
func (l *language) loggedWho(a store.OperatorAct) string {
	if parts := whoVisits.FindStringSubmatch(a.Who); parts != nil {
		return l.who(a.Who) + " (" + parts[4] + ")"
	}
	return l.sayOr("who.itself."+a.Who, l.who(a.Who))
}

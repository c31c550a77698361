package cli

import (
	"comanda/handlers/settings"
	"comanda/handlers/settings/cmdline"
)

// The grammar as data, for tests that check a document against the program.

// Flag is one flag of one command, for tests that check a document against the program.
type Flag struct {
	Command string // "tickets list"
	Name    string // "--limit"
	Twin    string // "COMANDA_LIMIT", or "" if it has none
	Default string // "100", or ""
	Help    string
}

// Flags lists every flag of every command, in the order of the help.
func Flags() ([]Flag, error) {
	var g grammar
	k, _, err := parser(&g, settings.StandardTargets(), nil)
	if err != nil {
		return nil, err
	}
	var all []Flag
	for _, leaf := range k.Model.Leaves(true) {
		for _, f := range leaf.Flags {
			all = append(all, Flag{Command: commandName(leaf), Name: "--" + f.Name, Twin: cmdline.Twin(f), Default: f.Default, Help: f.Help})
		}
	}
	return all, nil
}

// Commands lists the names of the commands in the order of the help: "serve", "credit set".
func Commands() ([]string, error) {
	var g grammar
	k, _, err := parser(&g, settings.StandardTargets(), nil)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, leaf := range k.Model.Leaves(true) {
		names = append(names, commandName(leaf))
	}
	return names, nil
}

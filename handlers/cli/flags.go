package cli

import (
	"fmt"

	"comanda/handlers/settings"
)

// Flags that several commands share.

type (
	fileFlag   = settings.FileFlags
	configFlag = settings.ConfigFlag
)

type jsonFlag struct {
	JSON bool `name:"json" help:"Print one JSON document."`
}

// langFlag has a twin in every command, also in those that read no other variable: it changes no more than words.
type langFlag struct {
	Lang string `enum:"en,es" default:"en" placeholder:"LANG" help:"The language of the output: en or es."`
}

// maxRows is how many deliveries or orders a list may have.
const maxRows = 10_000

// rowLimit bounds a list that is newest first.
type rowLimit struct {
	Limit int `default:"100" placeholder:"N" help:"The most rows to list, 1 to 10000."`
}

func (l rowLimit) check() error {
	if l.Limit < 1 || l.Limit > maxRows {
		return settings.Usage(fmt.Errorf("--limit must be between 1 and %d, not %d", maxRows, l.Limit))
	}
	return nil
}

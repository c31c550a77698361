package listimport

import (
	"embed"

	"comanda/handlers/text/spreadsheet"
)

//go:embed words/*.json
var catalogues embed.FS

var phrase = spreadsheet.Phrases(catalogues)

var (
	chosenTwice   = phrase("chosen_twice")
	reasonHeading = phrase("reason_heading")
)

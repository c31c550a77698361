package changelog

import (
	"strings"

	"comanda/handlers/manual"
)

// pages are the manual's topics with steps, newest first.
var pages = []string{"upgrading", "reference-upgrades"}

// rows returns the words of all steps. A step's row begins with its name as code, and has two or three more cells.
func rows(lang string) (all []Step) {
	for _, topic := range pages {
		page, _ := manual.Find(topic, lang) // they are embedded
		var section string
		for line := range strings.Lines(page.Text) {
			line = strings.TrimSpace(line)
			if heading, found := strings.CutPrefix(line, "### "); found {
				section = heading
			}
			if strings.HasPrefix(line, "## ") {
				section = ""
			}
			if section == "" || !strings.HasPrefix(line, "| `") {
				continue
			}
			var cells [4]string
			copy(cells[:], strings.Split(strings.Trim(line, "| "), " | "))
			all = append(all, Step{Name: strings.Trim(cells[0], "`"), Page: topic, Section: section, If: cells[1], Do: cells[2], Otherwise: cells[3]})
		}
	}
	return all
}

package manual

// Group is the pages for one kind of reader, beginning with the page to read first.
type Group struct {
	Title string
	Pages []Page
}

// groups is the manual's table of contents. TestContentsHaveEveryPage holds it to the files.
var groups = []struct {
	en, es string
	topics []string
}{
	{"Program with comanda", "Programe con comanda", []string{"effects", "workflows", "signals", "payment", "children", "recipes", "change", "node", "python", "go", "testing", "monitoring", "orders", "api", "lesson"}},
	{"Run a shop", "Atienda la tienda", []string{"setup", "windows", "sell", "printer", "articles", "returns", "credit", "console", "reports", "attention", "backup", "offsite"}},
	{"Connect a web shop", "Conecte una tienda en línea", []string{"connect", "gateway", "mapping", "services"}},
	{"Look after the server", "Cuide el servidor", []string{"operate", "upgrading", "file", "postgres", "failover", "centre"}},
	{"Basics", "Lo básico", []string{"limits", "glossary", "settings"}},
	{"Reference", "Referencia (solo en inglés)", []string{
		"reference-settings", "reference-expressions", "reference-responses", "reference-runs", "reference-changes", "reference-try", "reference-dev",
		"reference-kits", "reference-go", "reference-app-db", "reference-mappings", "reference-presets", "reference-access", "reference-limits", "reference-restores",
		"reference-upgrades",
	}},
}

// Contents returns all pages in lang, grouped by reader and in the order of reading.
func Contents(lang string) (all []Group) {
	for _, g := range groups {
		group := Group{Title: g.en}
		if lang == "es" {
			group.Title = g.es
		}
		for _, topic := range g.topics {
			if p, found := Find(topic, lang); found {
				group.Pages = append(group.Pages, p)
			}
		}
		all = append(all, group)
	}
	return all
}

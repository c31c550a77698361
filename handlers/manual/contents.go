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
	{"Try it", "Pruébelo", []string{"try", "lesson"}},
	{"Run a shop", "Atienda la tienda", []string{"console", "sell", "attention", "returns", "outage", "day", "reports", "credit", "articles", "spreadsheets", "setup"}},
	{"Connect and install", "Conecte e instale", []string{
		"box", "connect", "gateway", "handover", "access", "operate", "backup", "upgrading", "forget", "litestream", "postgres", "move", "centre",
	}},
	{"Program against it", "Programe con comanda", []string{"orders", "till", "api", "sales", "problems", "mapping", "effects", "tickets", "go", "services", "answers", "file"}},
	{"Reference", "Referencia", []string{"glossary", "commands", "settings", "metrics", "limits"}},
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

// formerAnchors keeps the addresses that a released console links to. For each topic, it maps an anchor that is gone, in
// either language, to the English anchor of the section that has taken its place.
var formerAnchors = map[string]map[string]string{
	"connect": {
		"orders-that-wait-for-a-person":     "the-first-day",
		"pedidos-que-esperan-a-una-persona": "the-first-day",
		"when-a-delivery-was-set-aside":     "when-a-message-was-set-aside",
		"cuando-una-entrega-se-apartó":      "when-a-message-was-set-aside",
	},
	"orders": {
		"the-story-and-the-receipt":    "the-story-and-the-audit-trail",
		"la-historia-y-el-comprobante": "the-story-and-the-audit-trail",
	},
	"setup": {
		"accounts-and-tokens":                        "users-and-tokens",
		"let-the-console-save-its-settings":          "sources-targets-and-alerts",
		"permitir-que-la-consola-guarde-los-ajustes": "sources-targets-and-alerts",
		"cuentas-y-tokens":                           "users-and-tokens",
	},
}

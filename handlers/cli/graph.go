package cli

import (
	"slices"

	"comanda/handlers/acts/graph"
	"comanda/handlers/settings"
	"comanda/handlers/settings/library"
	"comanda/handlers/shop/uses"
	"comanda/store/outbox"
)

type graphCmd struct {
	Format string `enum:"text,mermaid,svg,json" default:"text" placeholder:"FORMAT" help:"text, mermaid, svg or json."`
	fileFlag
	langFlag
}

func (c *graphCmd) Run(s *session) error {
	words, err := graph.Words(c.Lang)
	if err != nil {
		return settings.Usage(err)
	}
	outline := settings.Outline(s.file)
	var used uses.Set
	_ = s.view(c.DB, "", func(tx *outbox.Tx) (err error) { // the graph of the settings needs no database
		outline, err = library.Outline(tx, outline)
		if err != nil {
			return err
		}
		used, err = uses.Read(tx, s.program.LedgerTypes)
		return err
	})
	g := s.program.Graph(outline)
	if c.Format == "json" { // programs may rely on the lesson's nodes
		return s.json(g)
	}
	hasOwnEffect := slices.ContainsFunc(g.Nodes(), func(n graph.Node) bool { return n.TicketType != "" && outbox.IsOwnEffect(n.TicketType) })
	hasShop := used.Counter || used.WebShop || setsShopUp(s.file)
	if hasOwnEffect && !hasShop {
		g = g.OfApplication(outbox.IsOwnEffect)
	}
	switch c.Format {
	case "mermaid":
		s.out.WriteString(g.In(words).Mermaid())
	case "svg":
		s.out.WriteString(g.SVG(graph.SVGOptions{Words: words}))
	default:
		s.out.WriteString(g.In(words).Text())
	}
	return nil
}

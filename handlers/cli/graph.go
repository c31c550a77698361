package cli

import (
	"comanda/handlers/graph"
	"comanda/handlers/internal/settings/library"
	"comanda/handlers/settings"
	"comanda/store"
)

type graphCmd struct {
	Format string `enum:"text,mermaid,svg,json" default:"text" placeholder:"FORMAT" help:"text, mermaid, svg or json."`
	fileFlag
	langFlag
}

func (c *graphCmd) Run(s *session) error {
	words, err := graph.Words(c.Lang)
	if err != nil {
		return Usage(err)
	}
	outline := settings.Outline(s.file)
	_ = s.view(c.DB, "", func(tx *store.Tx) (err error) { // the graph of the settings needs no database
		outline, err = library.Outline(tx, outline)
		return err
	})
	switch g := s.program.Graph(outline); c.Format {
	case "mermaid":
		s.out.WriteString(g.In(words).Mermaid())
	case "svg":
		s.out.WriteString(g.SVG(graph.SVGOptions{Words: words}))
	case "json":
		return s.json(g)
	default:
		s.out.WriteString(g.In(words).Text())
	}
	return nil
}

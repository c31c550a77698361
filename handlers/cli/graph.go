package cli

import (
	"comanda/handlers/graph"
	"comanda/handlers/settings"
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
	switch g := s.program.Graph(settings.Outline(s.file)); c.Format {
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

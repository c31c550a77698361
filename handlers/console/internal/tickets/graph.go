package tickets

import (
	"html/template"
	"net/http"
	"strconv"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/graph"
	"comanda/store"
)

// graphSheet is the dependency graph with current counts.
type graphSheet struct {
	Picture template.HTML
	Nodes   []graph.Node
	Edges   []graph.Edge
	Counts  map[string]string
}

func (c *Pages) graph(v *page.Visit) error {
	s := graphSheet{Nodes: c.Graph.Nodes(), Counts: map[string]string{}}
	links := map[string]string{"order-triage": "/orders", "outbox": "/rail", "outbox-relay": "/relay"}
	err := v.View(func(tx *store.Tx) error {
		counts, err := tx.Counts()
		if err != nil {
			return err
		}
		s.Counts["outbox"] = v.Lang.Say("graph.waiting", "N", counts.Waiting())
		s.Counts["outbox-relay"] = v.Lang.Say("graph.in_hand", "N", counts.Processing)
		for _, node := range s.Nodes {
			if node.TicketType == "" {
				continue
			}
			of, err := tx.TicketCounts(store.TicketFilter{EffectType: node.TicketType})
			if err != nil {
				return err
			}
			links[node.ID] = "/rail?type=" + node.TicketType
			s.Counts[node.ID] = v.Lang.Say("graph.done", "N", of.Done)
			if of.Waiting() > 0 {
				s.Counts["outbox-relay>"+node.ID] = strconv.FormatInt(of.Waiting(), 10)
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	shown := c.Graph
	if v.Uses.NoShop() {
		shown = shown.OfApplication(store.IsOwnEffect)
	}
	s.Edges = shown.Edges()
	s.Picture = template.HTML(shown.SVG(graph.SVGOptions{Counts: s.Counts, Links: links, Words: v.Lang.Graph})) // SVG escapes its input
	return v.Show(http.StatusOK, "graph", page.Sheet{Live: true, Every: 30, Body: &s})
}

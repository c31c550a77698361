package tickets

import (
	"html/template"
	"net/http"
	"strconv"

	"comanda/handlers/acts/graph"
	"comanda/handlers/console/internal/page"
	"comanda/store/outbox"
	"comanda/store/views"
)

// graphView is the dependency graph with current counts, as a picture and as a table.
type graphView struct {
	Picture template.HTML
	Edges   []edgeRow

	IsLesson    bool // it has only the lesson's nodes
	OffersTrial bool // the first page shows how to send a trial order
}

type edgeRow struct {
	From  string
	To    string
	Count string // of the node that it leads to
}

func (c *Pages) graph(v *page.Visit) error {
	labels := map[string]string{} // the counts in words, by node or edge
	links := map[string]string{"order-triage": "/orders", "outbox": "/rail", "outbox-relay": "/relay"}
	err := v.View(func(tx *outbox.Tx) error {
		counts, err := views.In(tx).Counts()
		if err != nil {
			return err
		}
		labels["outbox"] = v.Lang.Say("graph.waiting", "N", counts.Waiting())
		labels["outbox-relay"] = v.Lang.Say("graph.in_hand", "N", counts.Processing)
		for _, node := range c.Graph.Nodes() {
			if node.TicketType == "" {
				continue
			}
			of, err := views.In(tx).TicketCounts(outbox.TicketFilter{EffectType: node.TicketType})
			if err != nil {
				return err
			}
			links[node.ID] = "/rail?type=" + node.TicketType
			labels[node.ID] = v.Lang.Say("graph.done", "N", of.Done)
			if of.Waiting() > 0 {
				labels["outbox-relay>"+node.ID] = strconv.FormatInt(of.Waiting(), 10)
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	shown := c.Graph
	view := graphView{IsLesson: v.Request().URL.Query().Has("lesson"), OffersTrial: v.Uses.Lesson()}
	switch {
	case view.IsLesson:
		shown = shown.OfLesson()
	case v.Uses.NoShop():
		shown = shown.OfApplication(outbox.IsOwnEffect)
	}
	for _, edge := range shown.Edges() {
		view.Edges = append(view.Edges, edgeRow{From: edge.From, To: edge.To, Count: labels[edge.To]})
	}
	view.Picture = template.HTML(shown.SVG(graph.SVGOptions{Counts: labels, Links: links, Words: v.Lang.Graph})) // SVG escapes its input
	return v.Show(http.StatusOK, "graph", page.Sheet{Live: true, Every: 30, Body: view})
}

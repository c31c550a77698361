package graph

import (
	"cmp"
	"embed"
	"slices"

	"comanda/schema/translate"
)

// The labels beside the pieces.
const (
	graphTitle    = "The dependency graph"
	tableMark     = "(table)"
	legendMarks   = "[L] only reads: safe to repeat   [E] changes the world: once for each Idempotency-Key"
	legendHalves  = "Above the outbox everything decides and touches no effect; below it everything may be repeated."
	sharedHeading = "Shared resources (hidden dependencies):"
	rulesHeading  = "Rules (a ticket in the transaction of a moment):"
	everyPiece    = "every piece depends on it"
	wordAnd       = "and"
	wordAlso      = "also:"

	workflowMark    = "(workflow)"
	wordWorkflow    = "Workflow"
	wordStartedBy   = "started by:"
	anyTicket       = "a ticket of this type"
	wordRule        = "rule"
	wordSchedule    = "schedule"
	periodicHeading = "Periodic tickets:"
)

//go:embed words/*.json
var catalogues embed.FS

// Words translates the labels of New and of the shipped effects. Others, such as those of an added effect, stay as they
// are.
func Words(lang string) (func(string) string, error) {
	english, err := translate.Texts(catalogues, translate.Languages[0])
	if err != nil {
		return nil, err
	}
	other, err := translate.Texts(catalogues, lang)
	if err != nil {
		return nil, err
	}
	said := map[string]string{}
	for id, text := range english {
		said[text] = other[id]
	}
	return func(text string) string { return cmp.Or(said[text], text) }, nil
}

// In is the graph with everything that is read by a person in other words. Names, and the output of MarshalJSON, are those
// of g itself: translate after it, not before.
func (g Graph) In(words func(string) string) Graph {
	g.nodes, g.edges, g.resources, g.words = g.Nodes(), g.Edges(), g.Resources(), words
	for i := range g.nodes {
		g.nodes[i].Does = words(g.nodes[i].Does)
	}
	for i := range g.edges {
		g.edges[i].Label = words(g.edges[i].Label)
	}
	for i := range g.resources {
		r := &g.resources[i]
		r.Name, r.Also = words(r.Name), slices.Clone(r.Also)
		for j := range r.Also {
			r.Also[j] = words(r.Also[j])
		}
	}
	return g
}

func (g Graph) word(text string) string {
	if g.words == nil {
		return text
	}
	return g.words(text)
}

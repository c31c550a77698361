package graph

import (
	"slices"
	"strings"
)

// WithRule adds the edge of a rule to the effect that gets its ticket. It begins at the effect that the moment names, as
// refund.done does, or for a decision at the director.
func (g Graph) WithRule(moment, ticket string) Graph {
	name, stage, _ := strings.Cut(moment, ".")
	from := director
	if stage != "decided" && name != "order" {
		from = g.effectOf(name)
	}
	g.edges = append(g.Edges(), Edge{From: from, To: ticket, Kind: "write", Label: moment})
	return g
}

// WithGateway adds one of a shop's several gateways, such as refund.stripe, as a resource of its effect.
func (g Graph) WithGateway(target, host string) Graph {
	name, _, _ := strings.Cut(target, ".")
	g.resources = append(g.Resources(), Resource{Name: target + " (" + host + ")", UsedBy: []string{g.effectOf(name)}})
	return g
}

// effectOf is the id of the effect with a name in the ledger.
func (g Graph) effectOf(ledgerType string) string {
	if i := slices.IndexFunc(g.nodes, func(n Node) bool { return n.LedgerType == ledgerType }); i >= 0 {
		return g.nodes[i].ID
	}
	return ledgerType
}

// ruleLines are the rules' edges in words. The two columns of a drawing have no room for them.
func (g Graph) ruleLines() (lines []string) {
	for _, e := range g.edges {
		if e.Kind == "write" && e.To != outbox {
			lines = append(lines, e.From+" → "+e.To+": "+e.Label)
		}
	}
	return lines
}

//go:build integration

package simulation

import (
	"fmt"
	"strings"
)

// The figures by which the warnings are measured. Each prefix is followed by a kind.

const (
	refundMade = "a vendor makes a refund for the program"

	reportedPrefix   = "double payment, reported: "
	unreportedPrefix = "double payment, not reported: "
	unknowablePrefix = "double payment, unknowable: "
	falsePrefix      = "false warning: "

	articleAgain = "an article is paid back more often than it was sold"
	unreadLines  = "the shop has not given the lines of a refund"
)

var refundFigures = []struct{ title, prefix string }{
	{"double payments that comanda reported", reportedPrefix},
	{"double payments that comanda could know of and did not report", unreportedPrefix},
	{"double payments that comanda could not know of", unknowablePrefix},
	{"false warnings", falsePrefix},
	{"needless questions, notices and stops, with the false warnings", needlessPrefix},
}

// perRefund prints each figure with its kinds, as a count and per 100 refunds.
func (c *counts) perRefund() string {
	var text strings.Builder
	refunds := c.Of[refundMade]
	row := func(n int, name string) {
		fmt.Fprintf(&text, "%9d %6.1f  %s\n", n, 100*float64(n)/float64(max(1, refunds)), name)
	}
	fmt.Fprintf(&text, "%d refunds by comanda; in all, and per 100 of them:\n", refunds)
	for _, figure := range refundFigures {
		kinds := c.withPrefix(figure.title, figure.prefix).names
		total := 0
		for _, kind := range kinds {
			total += c.Of[kind]
		}
		row(total, figure.title)
		for _, kind := range kinds {
			row(c.Of[kind], "    "+strings.TrimPrefix(kind, figure.prefix))
		}
	}
	return text.String()
}

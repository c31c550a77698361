package graph

import (
	"fmt"
	"slices"
	"strings"

	"comanda/schema/workflow"
)

// workflowsText draws the periodic tickets and each workflow for a terminal.
func (g Graph) workflowsText() string {
	var b strings.Builder
	if lines := g.periodicLines(); len(lines) > 0 {
		b.WriteString("\n" + g.word(periodicHeading) + "\n  " + strings.Join(lines, "\n  ") + "\n")
	}
	for _, d := range g.workflows {
		b.WriteString("\n" + g.workflowTitle(d) + "\n  " + g.startedBy(d.Name) + "\n\n" + stepsText(g.treeOf(d)))
	}
	return b.String()
}

func stepsText(t tree) string {
	rows, lanes := layOut(t.Definition)
	textX := margin + 2*lanes + 1
	var c canvas
	y := 0
	for i, row := range rows {
		first, last := row.span()
		c.put(margin+2*first, y, strings.Repeat("─", 2*(last-first)))
		for lane := range lanes {
			if joint := row.joint(lane); joint != "" {
				c.put(margin+2*lane, y, joint)
			}
		}
		c.put(textX, y, stepTitle(row.step))
		y++
		lines := append(stepDetails(row.step), framed(t.children[row.step.Name])...)
		if i < len(rows)-1 {
			lines = append(lines, "")
		}
		for _, line := range lines {
			for lane := range lanes {
				if row.below[lane] {
					c.put(margin+2*lane, y, "│")
				}
			}
			c.put(textX+2, y, line)
			y++
		}
	}
	return c.String()
}

// framed is the text of a child inside its step.
func framed(child tree) []string {
	if len(child.Steps) == 0 {
		return nil
	}
	lines := []string{"╭─"}
	for line := range strings.Lines(stepsText(child)) {
		lines = append(lines, "┆"+strings.TrimSuffix(line, "\n"))
	}
	return append(lines, "╰─")
}

// joint is the character of a lane in a step's own row, or "". A lane that is only crossed stays whole.
func (r stepRow) joint(lane int) string {
	if lane == r.lane {
		return "●"
	}
	if !slices.Contains(r.parents, lane) {
		if r.above[lane] {
			return "│"
		}
		return ""
	}
	joints := []string{"└", "┴", "┘"}
	if r.below[lane] {
		joints = []string{"├", "┼", "┤"}
	}
	first, last := r.span()
	switch lane {
	case first:
		return joints[0]
	case last:
		return joints[2]
	}
	return joints[1]
}

// workflowsMermaid adds the periodic tickets, and a subgraph for each workflow. ids has the nodes that are drawn already.
func (g Graph) workflowsMermaid(b *strings.Builder, ids map[string]string) {
	for i, p := range g.periodic {
		fmt.Fprintf(b, "  p%d([%s])\n", i, mermaidLabel(g.word(wordSchedule)+" "+oneLine(p.Name), oneLine(p.Cron)))
		if to := ids[p.Ticket]; to != "" {
			fmt.Fprintf(b, "  p%d -.-> %s\n", i, to)
		}
	}
	for i, d := range g.workflows {
		id := fmt.Sprintf("w%d", i)
		fmt.Fprintf(b, "  subgraph %s[%s]\n", id, mermaidLabel(g.workflowTitle(d)))
		var roots []string
		t := g.treeOf(d)
		for n := range d.Steps {
			entry := stepMermaid(b, id, t, n)
			if len(d.Steps[n].After) == 0 {
				roots = append(roots, entry)
			}
		}
		b.WriteString("  end\n")
		for _, root := range roots {
			fmt.Fprintf(b, "  %s --> %s\n", ids[d.Name], root)
		}
	}
}

// stepMermaid draws step n with its edges, and returns the node at which it is entered. A condition is a diamond before
// it, and an undo a node beside it.
func stepMermaid(b *strings.Builder, prefix string, t tree, n int) (entry string) {
	s := t.Steps[n]
	id := fmt.Sprintf("%ss%d", prefix, n)
	inBox := workflow.Step{Each: s.Each, Delay: s.Delay, NotBefore: s.NotBefore, Timeout: s.Timeout, FailWhen: s.FailWhen,
		Optional: s.Optional, GiveUp: s.GiveUp, OnlyWakes: s.OnlyWakes, OnRejection: s.OnRejection, Pivot: s.Pivot}
	label := mermaidLabel(append([]string{stepTitle(s)}, stepDetails(inBox)...)...)
	child, hasChild := t.children[s.Name]
	switch {
	case hasChild: // a subgraph's title has room for one line
		fmt.Fprintf(b, "    subgraph %s[%s]\n", id, strings.ReplaceAll(label, "<br/>", " · "))
		for inner := range child.Steps {
			stepMermaid(b, id, child, inner)
		}
		b.WriteString("    end\n")
	case s.Each == "":
		fmt.Fprintf(b, "    %s[%s]\n", id, label)
	default:
		fmt.Fprintf(b, "    %s[[%s]]\n", id, label)
	}
	entry = id
	if s.When != "" {
		entry = id + "w"
		fmt.Fprintf(b, "    %s{%s} --> %s\n", entry, mermaidLabel("when: "+oneLine(s.When)), id)
	}
	for p, parent := range t.Steps {
		if slices.Contains(s.After, parent.Name) {
			fmt.Fprintf(b, "    %ss%d --> %s\n", prefix, p, entry)
		}
	}
	if s.Undo != "" {
		fmt.Fprintf(b, "    %s -.->|\"undo\"| %su([%s])\n", id, id, mermaidLabel(oneLine(s.Undo)))
	}
	return entry
}

// mermaidLabel also escapes the marks of Markdown, which are common in cron and jq.
func mermaidLabel(lines ...string) string {
	markdown := strings.NewReplacer("*", "#42;", "`", "#96;")
	var escaped []string
	for _, line := range lines {
		escaped = append(escaped, markdown.Replace(escape(line)))
	}
	return `"` + strings.Join(escaped, "<br/>") + `"`
}

// The measures of a workflow's picture, in pixels.
const (
	laneStep  = 20
	stepTall  = 36 // of a box without details
	detailRow = 18
	stepGap   = 14
	dotRadius = 5
)

func laneX(lane int) float64 { return edgeOfAll + pad + float64(lane)*laneStep }

func stepsWide(t tree) (wide float64) {
	for _, child := range t.children {
		_, lanes := layOut(child.Definition)
		wide = max(wide, float64(lanes)*laneStep+stepsWide(child))
	}
	for _, s := range t.Steps {
		wide = max(wide, charWide*1.1*float64(width(stepTitle(s))))
		for _, line := range stepDetails(s) {
			wide = max(wide, charWide*float64(width(line)))
		}
	}
	return wide + 2*pad
}

// widenForWorkflows makes room for a workflow that is wider than the pieces.
func (s *sheet) widenForWorkflows() {
	for _, d := range s.graph.workflows {
		_, lanes := layOut(d)
		s.wide = max(s.wide, laneX(lanes)+stepsWide(s.graph.treeOf(d))+edgeOfAll)
	}
}

// workflows draws the periodic tickets and each workflow below the notes.
func (s *sheet) workflows() {
	g := s.graph
	for i, line := range g.periodicLines() {
		if i == 0 {
			s.y += lineStep / 2
			s.paragraph("heading", edgeOfAll, textSize, `font-weight="600"`, g.word(periodicHeading))
		}
		s.paragraph("label", edgeOfAll+pad, smallSize, "", line)
	}
	for _, d := range g.workflows {
		s.y += lineStep / 2
		s.b.WriteString(`<g class="workflow">`)
		s.paragraph("heading", edgeOfAll, textSize, `font-weight="600"`, g.workflowTitle(d))
		s.paragraph("label", edgeOfAll+pad, smallSize, "", g.startedBy(d.Name))
		s.steps(g.treeOf(d))
		s.b.WriteString("</g>\n")
		s.y += lineStep / 2
	}
}

func (s *sheet) steps(t tree) {
	rows, lanes := layOut(t.Definition)
	wide := stepsWide(t)
	for _, row := range rows {
		s.step(row, lanes, wide, t.children[row.step.Name])
	}
}

// step draws one row of a workflow from s.y on, with its child inside its box.
func (s *sheet) step(row stepRow, lanes int, wide float64, child tree) {
	details := stepDetails(row.step)
	tall := stepTall + float64(len(details))*detailRow
	top := s.y
	if len(child.Steps) > 0 {
		s.y += tall
		fmt.Fprintf(&s.b, `<g class="child" transform="translate(%.1f 0)">`, laneX(lanes)-edgeOfAll)
		s.steps(child)
		s.b.WriteString("</g>")
		tall = s.y - top
	}
	middle := top + stepTall/2
	bottom := top + tall + stepGap
	dotX := laneX(row.lane)
	boxX := laneX(lanes)

	s.b.WriteString(`<g class="step">`)
	for lane := range lanes {
		x := laneX(lane)
		if lane == row.lane && row.below[lane] {
			s.line("lane", x, middle, x, bottom, "")
		} else if row.below[lane] {
			s.line("lane", x, top, x, bottom, "")
		}
	}
	for _, lane := range row.parents {
		x := laneX(lane)
		fmt.Fprintf(&s.b, `<path class="lane" d="M%.1f %.1fQ%.1f %.1f %.1f %.1f" fill="none" stroke="currentColor" stroke-width="1.5"/>`, x, top, x, middle, dotX, middle)
	}
	fmt.Fprintf(&s.b, `<circle cx="%.1f" cy="%.1f" r="%d" fill="currentColor"/>`, dotX, middle, dotRadius)
	dashes := ""
	if row.step.When != "" { // it may be skipped
		dashes = ` stroke-dasharray="6 4"`
	}
	fmt.Fprintf(&s.b, `<rect x="%.1f" y="%.1f" width="%.1f" height="%.1f" rx="6" fill="none" stroke="currentColor" stroke-width="1.5"%s/>`, boxX, top, wide, tall, dashes)
	s.text("name", boxX+pad, middle+5, textSize, `font-weight="600"`, stepTitle(row.step))
	for i, line := range details {
		s.text("does", boxX+pad, middle+5+float64(i+1)*detailRow, smallSize, "", line)
	}
	s.b.WriteString("</g>\n")
	s.y = bottom
}

// workflowsInWords is their part of the picture's description.
func (g Graph) workflowsInWords() []string {
	all := g.periodicLines()
	for _, d := range g.workflows {
		all = append(all, g.workflowTitle(d)+", "+g.startedBy(d.Name))
		for _, s := range inOrder(d.Steps) {
			parts := []string{stepTitle(s)}
			if len(s.After) == 1 { // the details name only a join
				parts = append(parts, "after: "+oneLine(s.After[0]))
			}
			all = append(all, strings.Join(append(parts, stepDetails(s)...), ", "))
		}
	}
	return all
}

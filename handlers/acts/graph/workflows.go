package graph

import (
	"slices"
	"strconv"
	"strings"
	"unicode"

	"comanda/schema/workflow"
)

// periodicTicket is a schedule that adds tickets for an effect or a workflow.
type periodicTicket struct {
	Name   string `json:"name"`
	Cron   string `json:"cron"`
	Ticket string `json:"ticket"`
}

// WithWorkflow adds a workflow: a node beside the effects, and a drawing of its steps. The definition need not be valid.
func (g Graph) WithWorkflow(d workflow.Definition) Graph {
	g.workflows = append(slices.Clone(g.workflows), d)
	g.nodes = append(g.Nodes(), Node{ID: d.Name, Kind: "workflow", Does: "plans the steps of its runs", TicketType: d.Name})
	g.edges = append(g.Edges(), Edge{From: relay, To: d.Name, Kind: "sync", Label: "starts a run"})
	g.resources = g.Resources()
	if len(g.resources) > 0 {
		g.resources[0].UsedBy = append(slices.Clone(g.resources[0].UsedBy), d.Name)
	}
	return g
}

// WithPeriodic adds a schedule that gives tickets to an effect or a workflow.
func (g Graph) WithPeriodic(name, cron, ticket string) Graph {
	g.periodic = append(slices.Clone(g.periodic), periodicTicket{Name: name, Cron: cron, Ticket: ticket})
	return g
}

func (g Graph) periodicLines() (lines []string) {
	for _, p := range g.periodic {
		lines = append(lines, oneLine(p.Name)+" → "+oneLine(p.Ticket)+": "+oneLine(p.Cron))
	}
	return lines
}

// startedBy names what starts the runs of a workflow.
func (g Graph) startedBy(name string) string {
	all := []string{g.word(anyTicket)}
	for _, e := range g.edges {
		if e.Kind == "write" && e.To == name {
			all = append(all, g.word(wordRule)+" "+e.Label)
		}
	}
	for _, p := range g.periodic {
		if p.Ticket == name {
			all = append(all, g.word(wordSchedule)+" "+oneLine(p.Name)+" ("+oneLine(p.Cron)+")")
		}
	}
	for _, d := range g.workflows {
		if slices.ContainsFunc(d.Steps, func(s workflow.Step) bool { return s.Workflow == name }) {
			all = append(all, g.word(wordWorkflow)+" "+oneLine(d.Name))
		}
		if d.OnEnd == name {
			all = append(all, oneLine(d.Name)+" (on-end)")
		}
	}
	return g.word(wordStartedBy) + " " + strings.Join(all, "; ")
}

func (g Graph) workflowTitle(d workflow.Definition) string {
	title := g.word(wordWorkflow) + " " + oneLine(d.Name)
	if d.Deadline != "" {
		title += " · deadline: " + oneLine(d.Deadline)
	}
	if d.Exclusive != "" {
		title += " · exclusive: " + oneLine(d.Exclusive)
	}
	if d.MaxRuns > 0 {
		title += " · max-runs: " + strconv.Itoa(d.MaxRuns)
	}
	if d.MaxRunsBy != "" {
		title += " · max-runs-by: " + oneLine(d.MaxRunsBy)
	}
	if d.Again != "" {
		title += " · again: " + oneLine(d.Again)
	}
	if d.OnEnd != "" {
		title += " · on-end: " + oneLine(d.OnEnd)
	}
	if d.OnEndInput {
		title += " · on-end-input: true"
	}
	return title
}

// tree is a workflow with the children that are drawn inside its steps.
type tree struct {
	workflow.Definition
	children map[string]tree // by step
}

// treeOf draws each child only in the first step that starts it, so a drawing stays small and a cycle ends.
func (g Graph) treeOf(root workflow.Definition) tree {
	isDrawn := map[string]bool{}
	var grow func(workflow.Definition) tree
	grow = func(d workflow.Definition) tree {
		isDrawn[d.Name] = true
		t := tree{Definition: d, children: map[string]tree{}}
		for _, s := range inOrder(d.Steps) {
			i := slices.IndexFunc(g.workflows, func(child workflow.Definition) bool { return child.Name == s.Workflow })
			if i >= 0 && !isDrawn[s.Workflow] {
				t.children[s.Name] = grow(g.workflows[i])
			}
		}
		return t
	}
	return grow(root)
}

func stepTitle(s workflow.Step) string {
	if s.Workflow != "" {
		return oneLine(s.Name) + " → workflow " + oneLine(s.Workflow)
	}
	if s.Signal != "" {
		return oneLine(s.Name) + " ← signal " + oneLine(s.Signal)
	}
	return oneLine(s.Name) + " → " + oneLine(s.Effect)
}

// stepDetails are the keys of a step that shape the run. They are those of the settings, so they are not translated.
func stepDetails(s workflow.Step) (lines []string) {
	add := func(key, value string) {
		if value != "" {
			lines = append(lines, key+": "+oneLine(value))
		}
	}
	if len(s.After) > 1 { // the lines of a join are easily misread
		add("after", strings.Join(s.After, ", "))
	}
	add("when", s.When)
	add("each", s.Each)
	add("delay", s.Delay)
	add("not-before", s.NotBefore)
	add("timeout", s.Timeout)
	add("fail-when", s.FailWhen)
	if s.OnlyWakes {
		add("only-wakes", "true")
	}
	if s.Optional {
		add("optional", "true")
	}
	if s.GiveUp {
		add("give-up", "true")
	}
	add("on-rejection", s.OnRejection)
	if s.Pivot {
		add("pivot", "true")
	}
	add("undo", s.Undo)
	return lines
}

// oneLine fits a value of the settings into a drawing. The JSON has it whole.
func oneLine(text string) string {
	const longest = 64
	isBreak := func(r rune) bool { return unicode.IsSpace(r) || !unicode.IsPrint(r) }
	runes := []rune(strings.Join(strings.FieldsFunc(text, isBreak), " "))
	if len(runes) > longest {
		return string(runes[:longest-1]) + "…"
	}
	return string(runes)
}

// stepRow places a step as `git log --graph` places a commit: in a row of its own, and in a lane that leads down to the last
// step after it. So no edge crosses a label, however the steps depend on each other.
type stepRow struct {
	step    workflow.Step
	lane    int
	parents []int  // the lanes of the steps before it
	above   []bool // by lane: it comes into the row from above
	below   []bool // by lane: it goes on below
}

// layOut returns the rows of a workflow, and the number of its lanes.
func layOut(d workflow.Definition) (rows []stepRow, lanes int) {
	steps := inOrder(d.Steps)
	var owners []string // by lane: the step whose edges it carries, or ""
	inUse := func() []bool {
		used := make([]bool, len(steps))
		for lane, owner := range owners {
			used[lane] = owner != ""
		}
		return used
	}
	for i, s := range steps {
		isAwaited := func(name string) bool {
			return slices.ContainsFunc(steps[i+1:], func(later workflow.Step) bool { return slices.Contains(later.After, name) })
		}
		row := stepRow{step: s, lane: -1, above: inUse()}
		for lane, owner := range owners {
			if owner == "" || !slices.Contains(s.After, owner) {
				continue
			}
			row.parents = append(row.parents, lane)
			if isAwaited(owner) {
				continue
			}
			owners[lane] = ""
			if row.lane < 0 { // the last step after a parent takes its lane over
				row.lane = lane
			}
		}
		if row.lane < 0 {
			row.lane = slices.Index(owners, "")
		}
		if row.lane < 0 {
			row.lane = len(owners)
			owners = append(owners, "")
		}
		if isAwaited(s.Name) {
			owners[row.lane] = s.Name
		}
		row.below = inUse()
		rows = append(rows, row)
	}
	return rows, len(owners)
}

// inOrder puts each step behind those that it comes after, and otherwise keeps the order of the settings. Steps in a cycle,
// which `config check` refuses, are taken as they stand.
func inOrder(steps []workflow.Step) (sorted []workflow.Step) {
	left := slices.Clone(steps)
	isReady := func(s workflow.Step) bool {
		return !slices.ContainsFunc(left, func(other workflow.Step) bool { return slices.Contains(s.After, other.Name) })
	}
	for len(left) > 0 {
		next := max(slices.IndexFunc(left, isReady), 0)
		sorted = append(sorted, left[next])
		left = slices.Delete(left, next, next+1)
	}
	return sorted
}

// span is the first and the last lane that the row's horizontal line touches.
func (r stepRow) span() (first, last int) {
	lanes := append([]int{r.lane}, r.parents...)
	return slices.Min(lanes), slices.Max(lanes)
}

package workflow

import (
	"fmt"
	"slices"
	"strings"
)

// Catalog has the workflows that may start each other, by name.
type Catalog map[string]Definition

// Check returns the problems with the children and the OnEnd of one workflow. It passes over names that are not in the catalog.
func (c Catalog) Check(d Definition) (problems []Problem) {
	for i, s := range d.Steps {
		if s.Workflow == "" {
			continue
		}
		err := c.CheckChild([]string{d.Name}, s)
		if err != nil {
			problems = append(problems, Problem{Step: i, Key: "workflow", Says: fmt.Sprintf("step %s: %s", s.Name, err)})
		}
	}
	cycle := c.path(d.OnEnd, d.Name, map[string]bool{})
	if cycle != nil {
		says := "on-end makes a cycle, which would never end: " + d.Name + " → " + strings.Join(cycle, " → ")
		problems = append(problems, Problem{Step: -1, Key: "on-end", Says: says})
	}
	return problems
}

// CheckChild says why a step must not start its child. ancestors has the step's own workflow, and those of the runs above.
func (c Catalog) CheckChild(ancestors []string, s Step) error {
	for _, ancestor := range ancestors {
		cycle := c.path(s.Workflow, ancestor, map[string]bool{})
		if cycle != nil {
			return fmt.Errorf("workflow makes a cycle: %s → %s. To repeat a workflow, use again", ancestor, strings.Join(cycle, " → "))
		}
	}
	child := c[s.Workflow]
	switch {
	case len(ancestors)+c.height(s.Workflow, map[string]int{}) > MaxDepth:
		return fmt.Errorf("with %s, children are nested beyond the limit, which is a depth of %d", s.Workflow, MaxDepth)
	case slices.ContainsFunc(child.Steps, Step.coversChild) && !s.coversChild():
		return fmt.Errorf("%s has an undo or a pivot, and only this step can undo a completed child: give it an undo, or make it a pivot", s.Workflow)
	case child.Exclusive == "skip", child.Exclusive == "latest":
		return fmt.Errorf(`%s has exclusive = %q, and a child must not be dropped: it may only use "queue"`, s.Workflow, child.Exclusive)
	}
	return nil
}

// coversChild reports whether a step says what a rollback is to do once the step is done.
func (s Step) coversChild() bool { return s.Undo != "" || s.Pivot }

// path returns the workflows by which one leads to another, both included, or nil.
func (c Catalog) path(from, to string, visited map[string]bool) []string {
	if from == "" || visited[from] {
		return nil
	}
	if from == to {
		return []string{to}
	}
	visited[from] = true
	for _, next := range append(c.children(from), c[from].OnEnd) {
		rest := c.path(next, to, visited)
		if rest != nil {
			return append([]string{from}, rest...)
		}
	}
	return nil
}

// height is the number of levels below a workflow.
func (c Catalog) height(name string, known map[string]int) int {
	height, isKnown := known[name]
	if isKnown {
		return height
	}
	known[name] = 0 // ends a cycle
	for _, child := range c.children(name) {
		height = max(height, 1+c.height(child, known))
	}
	known[name] = height
	return height
}

func (c Catalog) children(name string) (names []string) {
	for _, s := range c[name].Steps {
		if s.Workflow != "" {
			names = append(names, s.Workflow)
		}
	}
	return names
}

package console

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"comanda/handlers/console/internal/runs"
	"comanda/schema/workflow"
)

// In any graph, the drawn edges lead from each step down to exactly the steps that depend on it, and nothing overlaps.
func TestDrawingShowsTheDependencies(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	for range 50 {
		var steps []runs.StepOfRun
		var wanted []map[int]bool // the ancestors of each step
		for i := range 1 + random.IntN(workflow.MaxSteps) {
			step := workflow.Step{Name: fmt.Sprint(i)}
			ancestors := map[int]bool{}
			for range random.IntN(min(i, 3) + 1) {
				parent := random.IntN(i)
				step.After = append(step.After, fmt.Sprint(parent))
				ancestors[parent] = true
				for further := range wanted[parent] {
					ancestors[further] = true
				}
			}
			steps = append(steps, runs.StepOfRun{Step: step})
			wanted = append(wanted, ancestors)
		}
		g := runs.LayOut(runs.NearestParents(steps), runs.ColumnsOnAPhone)
		for i := range steps {
			drawn := map[int]bool{}
			walkUp(g, runs.Slot{Step: i, Row: g.RowOf[i]}, drawn, map[runs.Slot]bool{})
			if fmt.Sprint(drawn) != fmt.Sprint(wanted[i]) {
				t.Fatalf("step %d is drawn after %v, want %v", i, drawn, wanted[i])
			}
		}
		for _, row := range g.Rows {
			if len(slices.DeleteFunc(slices.Clone(row), g.IsLane)) > runs.ColumnsOnAPhone {
				t.Fatalf("the row %v is too wide", row)
			}
			for i := 1; i < len(row); i++ {
				if g.Centres[row[i]]-g.Centres[row[i-1]] <= (g.WidthOf(row[i])+g.WidthOf(row[i-1]))/2 {
					t.Fatalf("%v overlaps %v", row[i], row[i-1])
				}
			}
		}
	}
}

// walkUp collects the steps that the edges into a slot come from, directly or not.
func walkUp(g *runs.GraphLayout, from runs.Slot, steps map[int]bool, seen map[runs.Slot]bool) {
	for _, above := range g.Above[from] {
		if seen[above] || !slices.Contains(g.Rows[from.Row-1], above) {
			continue
		}
		seen[above] = true
		if !g.IsLane(above) {
			steps[above.Step] = true
		}
		walkUp(g, above, steps, seen)
	}
}

package runs

import (
	"cmp"
	"fmt"
	"slices"

	"comanda/handlers/console/internal/page"
)

// A run's graph is drawn in rows from top to bottom, as Sugiyama's method does it: a step lies below all that it depends on,
// and an edge that skips a row gets a narrow lane in it, so that it never passes behind a step.

// The measures of a drawing, in CSS pixels. The template run.html places the texts within a node.
const (
	nodeWidth   = 164
	nodeHeight  = 66
	laneWidth   = 4
	columnGap   = 12
	rowGap      = 36
	drawingEdge = 3 // room for an outline

	nodeLetters = 16 // of a name that fit into a node
	noteLetters = 20

	ColumnsOnAPhone  = 2
	columnsOnAScreen = 6
)

// runDrawing is a picture of a run's graph.
type runDrawing struct {
	Class         string // the screens that show it; "" is all
	Width, Height int
	Nodes         []drawnStep
	Edges         []string // SVG paths
}

// drawnStep is a node of a runDrawing.
type drawnStep struct {
	X, Y        int
	Name, Short string
	Href        string
	State       stateView
	Note        string
}

// drawRun returns one drawing, or two if the steps that run side by side are too many for a phone.
func drawRun(l *page.Language, steps []StepOfRun) []runDrawing {
	wide := drawGraph(l, steps, columnsOnAScreen)
	narrow := drawGraph(l, steps, ColumnsOnAPhone)
	if slices.Equal(wide.Nodes, narrow.Nodes) {
		return []runDrawing{wide}
	}
	wide.Class = "on-screen"
	narrow.Class = "on-phone"
	return []runDrawing{wide, narrow}
}

// Slot is a place in a row: a step, or the lane in which its edges pass.
type Slot struct {
	Step int // its index
	Row  int
}

// GraphLayout places the steps of a graph. They must be in the order of their dependencies.
type GraphLayout struct {
	RowOf   []int           // by step
	Rows    [][]Slot        // each from left to right
	Above   map[Slot][]Slot // the slots from which an edge comes
	Centres map[Slot]int    // from the middle of the drawing
	width   int
}

func drawGraph(l *page.Language, steps []StepOfRun, columns int) runDrawing {
	g := LayOut(NearestParents(steps), columns)
	d := runDrawing{Width: g.width + 2*drawingEdge, Height: topOf(len(g.Rows)) - rowGap + drawingEdge}
	for i, s := range steps {
		at := Slot{Step: i, Row: g.RowOf[i]}
		d.Nodes = append(d.Nodes, drawnStep{
			X:     d.Width/2 + g.Centres[at] - nodeWidth/2,
			Y:     topOf(at.Row),
			Name:  s.Name,
			Short: page.CutTo(s.Name, nodeLetters),
			Href:  stepAnchor(s.Name),
			State: newStateView(l, s.State),
			Note:  nodeNote(l, s),
		})
	}
	for _, row := range g.Rows {
		for _, to := range row {
			for _, from := range g.Above[to] {
				d.Edges = append(d.Edges, g.path(from, to, d.Width/2))
			}
		}
	}
	return d
}

// nodeNote is a step's effect, or how many of its elements are in its state.
func nodeNote(l *page.Language, s StepOfRun) string {
	prefix := ""
	if s.Pivot {
		prefix = l.Say("run.pivot") + " · "
	}
	if s.Signal != "" {
		return page.CutTo(prefix+l.Say("run.signal")+": "+s.Signal, noteLetters)
	}
	if s.Each == "" || s.elements() == 0 {
		return page.CutTo(prefix+page.Visible(cmp.Or(s.Effect, s.Workflow)), noteLetters)
	}
	return prefix + l.Say("run.some_of", "Some", s.counts()[0].N, "All", s.elements())
}

func topOf(row int) int { return drawingEdge + row*(nodeHeight+rowGap) }

// NearestParents is the transitive reduction, by the indexes of the steps: an edge that a longer path implies says nothing
// new, and 64 steps could have two thousand of those.
func NearestParents(steps []StepOfRun) [][]int {
	parents := make([][]int, len(steps))
	ancestors := make([]map[int]bool, len(steps))
	for i, s := range steps {
		ancestors[i] = map[int]bool{}
		for parent := i - 1; parent >= 0; parent-- { // a nearer parent comes first, and brings its own ancestors
			if !slices.Contains(s.After, steps[parent].Name) || ancestors[i][parent] {
				continue
			}
			parents[i] = append(parents[i], parent)
			ancestors[i][parent] = true
			for further := range ancestors[parent] {
				ancestors[i][further] = true
			}
		}
	}
	return parents
}

func LayOut(parents [][]int, columns int) *GraphLayout {
	g := &GraphLayout{Above: map[Slot][]Slot{}, Centres: map[Slot]int{}}
	stepsInRow := map[int]int{}
	for step := range parents {
		row := 0
		for _, parent := range parents[step] {
			row = max(row, g.RowOf[parent]+1)
		}
		for stepsInRow[row] == columns {
			row++
		}
		stepsInRow[row]++
		g.RowOf = append(g.RowOf, row)
		g.addStep(Slot{Step: step, Row: row}, parents[step])
	}
	for _, row := range g.Rows {
		g.arrange(row)
	}
	return g
}

// addStep also adds the lanes from its parents. All edges of one parent share a lane.
func (g *GraphLayout) addStep(at Slot, parents []int) {
	if at.Row == len(g.Rows) {
		g.Rows = append(g.Rows, nil)
	}
	g.Rows[at.Row] = append(g.Rows[at.Row], at)
	for _, parent := range parents {
		for row := g.RowOf[parent] + 1; row < at.Row; row++ {
			lane := Slot{Step: parent, Row: row}
			if g.Above[lane] == nil {
				g.Rows[row] = append(g.Rows[row], lane)
				g.Above[lane] = []Slot{{Step: parent, Row: row - 1}}
			}
		}
		g.Above[at] = append(g.Above[at], Slot{Step: parent, Row: at.Row - 1})
	}
}

// arrange sorts a row by the mean place of what lies above each slot, so that few edges cross, and centres it.
func (g *GraphLayout) arrange(row []Slot) {
	meanAbove := func(s Slot) int {
		sum := 0
		for _, from := range g.Above[s] {
			sum += g.Centres[from]
		}
		return sum / max(1, len(g.Above[s]))
	}
	slices.SortStableFunc(row, func(a, b Slot) int { return cmp.Compare(meanAbove(a), meanAbove(b)) })
	width := -columnGap
	for _, s := range row {
		width += g.WidthOf(s) + columnGap
	}
	g.width = max(g.width, width)
	left := -width / 2
	for _, s := range row {
		g.Centres[s] = left + g.WidthOf(s)/2
		left += g.WidthOf(s) + columnGap
	}
}

func (g *GraphLayout) IsLane(s Slot) bool { return g.RowOf[s.Step] != s.Row }

func (g *GraphLayout) WidthOf(s Slot) int {
	if g.IsLane(s) {
		return laneWidth
	}
	return nodeWidth
}

// path is a curve to the next row. It goes on through a lane, or else ends in an arrowhead.
func (g *GraphLayout) path(from, to Slot, middle int) string {
	const arrow = 8
	fromX := middle + g.Centres[from]
	fromY := topOf(from.Row) + nodeHeight
	toX := middle + g.Centres[to]
	toY := topOf(to.Row) - arrow
	halfway := (fromY + toY) / 2
	curve := fmt.Sprintf("M%d %dC%d %d %d %d %d %d", fromX, fromY, fromX, halfway, toX, halfway, toX, toY)
	if g.IsLane(to) {
		return curve + fmt.Sprintf("v%d", arrow+nodeHeight)
	}
	return curve + fmt.Sprintf("v%dm-4 -5l4 5l4 -5", arrow-1)
}

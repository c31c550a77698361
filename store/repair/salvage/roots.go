package salvage

import (
	"context"
	"errors"
	"math"
	"slices"

	"comanda/store/repair/btree"
)

// A broken page of sqlite_schema takes no row of another table with it, but it takes the numbers of their root pages. The
// pointer map still lists those pages, and this file finds out which is whose. In doubt, a table counts as lost.

// findRoots gives roots to those of comanda's tables and indexes whose row of sqlite_schema is lost, and reports whether an
// application's definitions may be lost too.
func (c *copier) findRoots(ctx context.Context, plan *schemaPlan) error {
	if plan.damage.Rows == 0 && len(plan.damage.Gaps) == 0 {
		return nil
	}
	unclaimed, areAll := c.from.Roots()
	for _, o := range plan.found {
		unclaimed = slices.DeleteFunc(unclaimed, func(root uint32) bool { return root == o.root })
	}
	lostOwn := slices.DeleteFunc(slices.Clone(plan.own), func(o object) bool { return plan.found[o.key()].name != "" })
	if mostLost(plan.damage) > int64(len(lostOwn)) {
		c.schemaLoss().Exact = false
	}
	if !plan.hasNewFilesLayout() {
		return c.matchByShape(ctx, unclaimed, areAll)
	}
	for _, o := range lostOwn {
		if !slices.Contains(unclaimed, o.root) {
			continue
		}
		plan.found[o.key()] = o
		if t := c.treeCalled(o.name); t != nil {
			t.root = o.root
		}
	}
	return nil
}

// mostLost is how many rows of sqlite_schema the damage can have taken.
func mostLost(damage btree.Damage) int64 {
	most := damage.Rows
	for _, gap := range damage.Gaps {
		if gap.Last == math.MaxInt64 {
			return math.MaxInt64
		}
		most += gap.Last - max(gap.First, 1) + 1
	}
	return most
}

// hasNewFilesLayout reports whether most of comanda's b-trees are still defined, and each of them lies where it does in a new
// file. That is so unless the file was upgraded or vacuumed.
func (plan *schemaPlan) hasNewFilesLayout() bool {
	var trees, agreeing int
	for _, o := range plan.own {
		if o.root == 0 {
			continue
		}
		trees++
		found, isDefined := plan.found[o.key()]
		if isDefined && found.root != o.root {
			return false
		}
		if isDefined {
			agreeing++
		}
	}
	return agreeing > trees/2
}

// treeCalled returns nil for a name that no copied table or index has.
func (c *copier) treeCalled(name string) *tree {
	for _, t := range c.tables {
		if t.name == name {
			return &t.tree
		}
		for _, x := range t.indexes {
			if x.name == name {
				return &x.tree
			}
		}
	}
	return nil
}

// matchByShape gives a root to a table or an index if its records fit no other, and no other root's records fit only that one.
func (c *copier) matchByShape(ctx context.Context, roots []uint32, areAll bool) error {
	var rootless []*tree
	for _, t := range c.tables {
		if t.isOwn && t.root == 0 {
			rootless = append(rootless, &t.tree)
		}
		for _, x := range t.indexes {
			if t.isOwn && x.root == 0 {
				rootless = append(rootless, &x.tree)
			}
		}
	}
	candidates := map[uint32][]*tree{} // of the roots that have rows
	allAreExplained := areAll
	for _, root := range roots {
		s, err := c.sampleAt(ctx, root)
		if err != nil {
			return err
		}
		if s.isIntact && len(s.records) == 0 {
			continue
		}
		candidates[root] = slices.DeleteFunc(slices.Clone(rootless), func(t *tree) bool { return !s.fits(t) })
		allAreExplained = allAreExplained && s.isIntact && len(candidates[root]) > 0
	}
	for matchOne(roots, candidates) {
	}
	for _, t := range c.tables {
		mayHaveRows := slices.ContainsFunc(roots, func(root uint32) bool { return slices.Contains(candidates[root], &t.tree) })
		t.isEmpty = t.root == 0 && allAreExplained && !mayHaveRows
	}
	return nil
}

// matchOne makes one match that is beyond doubt, and reports whether there was one.
func matchOne(roots []uint32, candidates map[uint32][]*tree) bool {
	for _, root := range roots {
		only := candidates[root]
		hasRival := slices.ContainsFunc(roots, func(other uint32) bool { return other != root && slices.Equal(candidates[other], only) })
		if len(only) != 1 || hasRival {
			continue
		}
		match := only[0]
		match.root = root
		for other, trees := range candidates {
			candidates[other] = slices.DeleteFunc(trees, func(t *tree) bool { return t == match })
		}
		return true
	}
	return false
}

// sample is the first records of a b-tree.
type sample struct {
	hasRowIDs bool
	isIntact  bool
	records   [][]any
}

var errSampled = errors.New("enough records")

func (c *copier) sampleAt(ctx context.Context, root uint32) (s sample, err error) {
	const size = 50
	s.hasRowIDs, s.isIntact = c.from.HasRowIDs(root)
	damage, err := c.from.Walk(ctx, root, s.hasRowIDs, func(row btree.Row) error {
		values, ok := row.Values()
		s.isIntact = s.isIntact && ok
		s.records = append(s.records, values)
		if len(s.records) == size {
			return errSampled
		}
		return nil
	})
	s.isIntact = s.isIntact && damage.Pages == 0
	if errors.Is(err, errSampled) {
		return s, nil
	}
	return s, err
}

// fits relies on comanda's tables being STRICT.
func (s sample) fits(t *tree) bool {
	if len(s.records) == 0 || s.hasRowIDs != t.hasRowIDs {
		return false
	}
	for _, values := range s.records {
		if len(values) > len(t.columns) {
			return false
		}
		for i, c := range t.columns {
			if i >= len(values) && (c.required || c.name == "rowid") {
				return false
			}
			if i < len(values) && !c.holds(values[i]) {
				return false
			}
		}
	}
	return true
}

func (c column) holds(value any) bool {
	if c.isRowID {
		return value == nil
	}
	isExpression := c.name == ""
	switch value.(type) {
	case nil:
		return !c.notNull
	case int64:
		return isExpression || c.declared == "INTEGER"
	case string:
		return isExpression || c.declared == "TEXT"
	case []byte:
		return isExpression || c.declared == "BLOB"
	}
	return isExpression
}

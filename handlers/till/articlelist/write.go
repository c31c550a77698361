package articlelist

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"comanda/handlers/till/listimport"
	"comanda/schema/till"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/stock"
)

const (
	// pieceSize is how many articles one transaction writes. A sale waits for one piece at most.
	pieceSize = 1000
	// betweenPieces lets another process take the write lock, for which it asks every millisecond or two.
	betweenPieces = 5 * time.Millisecond
	// mostTries is how many plans in a row may be outdated before their first piece is written.
	mostTries = 5
)

// Import plans anew and writes the changes. shown is the Digest of the plan that a person has confirmed, or "" for any
// plan. Applied is false if the list has faults or the plan is another one now.
//
// Sales would wait for a plan that is made within the write, so the rest is planned again if an article was set meanwhile.
// If the list would then undo that edit, the import stops and returns the new plan, so that no edit is lost unseen. An
// import that ends early has saved whole articles, and the same list then makes the remaining changes.
func (l List) Import(ctx context.Context, database *store.DB, shown, who string) (Plan, error) {
	confirmed, err := l.Preview(ctx, database)
	if err != nil {
		return confirmed, err
	}
	if !listimport.Confirmed(confirmed, shown) {
		return confirmed, nil
	}
	if err := l.rememberCosts(ctx, database, who); err != nil {
		return Plan{}, err
	}
	rest, saved := confirmed, 0
	firstMark := confirmed.mark
	for tries := 1; tries <= mostTries; tries++ {
		unwritten, err := rest.write(ctx, database, who)
		written := rest.Changes.Len() - len(unwritten)
		saved += written
		if err != nil {
			return Plan{}, unfinished(saved, err)
		}
		if len(unwritten) == 0 {
			confirmed.Applied = true
			return confirmed, nil
		}
		if written > 0 {
			tries = 0
		}
		rest, err = l.preview(ctx, database, rest.Changes.firstStocks(unwritten))
		if err != nil {
			return Plan{}, unfinished(saved, err)
		}
		rest.Saved = saved
		rest.firstMark = firstMark
		if len(rest.Faults) > 0 || !rest.Changes.areAmong(unwritten) {
			return rest, nil
		}
		if saved == 0 {
			confirmed = rest
		}
	}
	return Plan{}, unfinished(saved, fmt.Errorf("articles are being changed all the time, so import the list again later: %w", db.ErrBusy))
}

// Unfinished is the error of an import that has saved a part of its list.
type Unfinished struct {
	Saved int
	Cause error
}

func (u *Unfinished) Error() string {
	return fmt.Sprintf("%d articles are saved, and importing the list again saves the rest: %v", u.Saved, u.Cause)
}

func (u *Unfinished) Unwrap() error { return u.Cause }

func unfinished(saved int, cause error) error {
	if saved == 0 {
		return cause
	}
	return &Unfinished{saved, cause}
}

// firstStocks are the codes of the known articles to which some rows give their first stock. That stock was confirmed, so a
// sale during the import is subtracted from it, whether or not the rest is planned again.
func (c Changes) firstStocks(rows []changedRow) (skus []string) {
	for _, row := range rows {
		if was := c.basis.meanings[row.index].was; c.basis.neverStocked[was] {
			skus = append(skus, was.SKU)
		}
	}
	return skus
}

// areAmong reports whether some rows of another plan make each of the changes.
func (c Changes) areAmong(others []changedRow) bool {
	has := make(map[fingerprint]bool, len(others))
	for _, row := range others {
		has[row.print] = true
	}
	return !slices.ContainsFunc(c.rows, func(row changedRow) bool { return !has[row.print] })
}

// write returns the changes that it has not written. It stops without an error if an article was set after the plan began.
func (p Plan) write(ctx context.Context, db *store.DB, who string) (unwritten []changedRow, err error) {
	mark := p.mark
	left := p.Changes.Len()
	pieces := p.Changes.pieces(pieceSize)
	for i, rows := range pieces {
		if i > 0 {
			time.Sleep(betweenPieces)
		}
		if err := ctx.Err(); err != nil {
			return slices.Concat(pieces[i:]...), err
		}
		left -= len(rows)
		piece := stock.ArticlesPiece{Changes: make([]stock.ArticleChange, len(rows)), Mark: mark, Left: left}
		for j, row := range rows {
			c := p.Changes.of(row)
			piece.Changes[j] = stock.ArticleChange{Article: c.Article, Was: c.Was, VendorID: c.VendorID, TakesID: c.takesID}
			if c.Was != nil && c.Stock != nil {
				piece.Changes[j].FirstCountMark = max(cmp.Or(p.firstMark, p.mark), 1) // a new database has the mark 0
			}
		}
		var done bool
		err := db.Accept(context.WithoutCancel(ctx), func(tx *outbox.Tx) (err error) {
			mark, done, err = stock.In(tx).ImportPiece(piece, who)
			return err
		})
		if err != nil {
			return slices.Concat(pieces[i:]...), err
		}
		if !done {
			return slices.Concat(pieces[i:]...), nil
		}
	}
	return nil, nil
}

// pieces cuts the changes into pieces of about a size, in the order of their codes, in which far fewer pages are written.
// Changes that share a name stay in one piece, since a code or a barcode may pass from one article to another.
func (c Changes) pieces(size int) (pieces [][]changedRow) {
	codeOf := func(group []int) string { return c.basis.meanings[c.rows[group[0]].index].sku }
	groups := c.groups()
	slices.SortFunc(groups, func(a, b []int) int { return strings.Compare(codeOf(a), codeOf(b)) })
	for _, group := range groups {
		if len(pieces) == 0 || len(pieces[len(pieces)-1]) >= size {
			pieces = append(pieces, nil)
		}
		last := &pieces[len(pieces)-1]
		for _, i := range group {
			*last = append(*last, c.rows[i])
		}
	}
	return pieces
}

// groups returns the indexes of the changes that shared names tie together.
func (c Changes) groups() [][]int {
	leaders := make([]int, len(c.rows))
	leaderOf := func(i int) int {
		for leaders[i] != i {
			leaders[i] = leaders[leaders[i]]
			i = leaders[i]
		}
		return i
	}
	firstWith := make(map[string]int, len(c.rows))
	for i, row := range c.rows {
		leaders[i] = i
		for _, name := range c.basis.namesOf(row.index) {
			if first, isShared := firstWith[name]; isShared {
				leaders[leaderOf(i)] = leaderOf(first)
			} else {
				firstWith[name] = i
			}
		}
	}
	groups := make([][]int, len(c.rows))
	for i := range c.rows {
		groups[leaderOf(i)] = append(groups[leaderOf(i)], i)
	}
	return slices.DeleteFunc(groups, func(group []int) bool { return group == nil })
}

// namesOf are all by which a row may find the article of the row with an index, before its change or after it.
func (b *basis) namesOf(index int) []string {
	e := &b.entries[index]
	was := b.meanings[index].was
	names := b.codesAfter(index)
	if was != nil {
		names = append(names, was.Codes()...)
	}
	for i, code := range names {
		names[i] = till.CodeKey(code)
	}
	isFoundByName := e.SKU == "" && e.identity == ""
	if isFoundByName { // a namesake that is saved first would be taken for it at the next import
		names = append(names, "name "+shop.Fold(b.nameAfter(index)))
	}
	return names
}

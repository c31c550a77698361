package articlelist

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"comanda/handlers/internal/listimport"
	"comanda/schema/till"
	"comanda/store"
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
// plan. Applied is false if the list has faults or the plan is another one now. Sales would wait for a plan that is made
// within the write, so the rest is planned again if an article was set meanwhile.
//
// An import that ends early has saved whole articles, and the same list then makes the remaining changes.
func (l List) Import(ctx context.Context, db *store.DB, shown, who string) (Plan, error) {
	confirmed, err := l.Preview(ctx, db)
	if err != nil {
		return confirmed, err
	}
	if !listimport.Confirmed(confirmed, shown) {
		return confirmed, nil
	}
	if err := l.rememberCosts(ctx, db, who); err != nil {
		return Plan{}, err
	}
	rest, saved := confirmed, 0
	for tries := 1; tries <= mostTries; tries++ {
		written, err := rest.write(ctx, db, who)
		saved += written
		if err != nil {
			return Plan{}, unfinished(saved, err)
		}
		if written == len(rest.Changes) {
			confirmed.Applied = true
			return confirmed, nil
		}
		if written > 0 {
			tries = 0
		}
		rest, err = l.Preview(ctx, db)
		if err != nil {
			return Plan{}, unfinished(saved, err)
		}
		rest.Saved = saved
		if len(rest.Faults) > 0 || (shown != "" && !rest.isPartOf(confirmed)) {
			return rest, nil
		}
		if saved == 0 {
			confirmed = rest
		}
	}
	return Plan{}, unfinished(saved, fmt.Errorf("articles are being changed all the time, so import the list again later: %w", store.ErrBusy))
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

// isPartOf reports whether another plan has each of the plan's changes.
func (p Plan) isPartOf(whole Plan) bool {
	digest := func(c Change) [sha256.Size]byte {
		text, _ := json.Marshal(c) // texts and amounts always can be
		return sha256.Sum256(text)
	}
	has := make(map[[sha256.Size]byte]bool, len(whole.Changes))
	for _, c := range whole.Changes {
		has[digest(c)] = true
	}
	return !slices.ContainsFunc(p.Changes, func(c Change) bool { return !has[digest(c)] })
}

// write returns how many changes it has written. It stops without an error if an article was set after the plan began.
func (p Plan) write(ctx context.Context, db *store.DB, who string) (written int, err error) {
	mark, pieces := p.mark, piecesOf(p.Changes, pieceSize)
	for i, changes := range pieces {
		if i > 0 {
			time.Sleep(betweenPieces)
		}
		if err := ctx.Err(); err != nil {
			return written, err
		}
		piece := store.ArticlesPiece{Changes: changes, Mark: mark, Left: len(p.Changes) - written - len(changes)}
		var done bool
		err := db.Accept(context.WithoutCancel(ctx), func(tx *store.Tx) (err error) {
			mark, done, err = tx.ImportPiece(piece, who)
			return err
		})
		if err != nil {
			return written, err
		}
		if !done {
			return written, nil
		}
		written += len(changes)
	}
	return written, nil
}

// piecesOf cuts changes into pieces of about a size, in the order of their codes, in which far fewer pages are written.
// Changes that share a name stay in one piece, since a code or a barcode may pass from one article to another.
func piecesOf(changes []Change, size int) (pieces [][]store.ArticleChange) {
	groups := groupsOf(changes)
	slices.SortFunc(groups, func(a, b []int) int { return strings.Compare(changes[a[0]].SKU, changes[b[0]].SKU) })
	for _, group := range groups {
		if len(pieces) == 0 || len(pieces[len(pieces)-1]) >= size {
			pieces = append(pieces, nil)
		}
		last := &pieces[len(pieces)-1]
		for _, i := range group {
			c := &changes[i]
			*last = append(*last, store.ArticleChange{Article: c.Article, Was: c.Was, VendorID: c.VendorID, TakesID: c.takesID})
		}
	}
	return pieces
}

// groupsOf returns the indexes of the changes that shared names tie together.
func groupsOf(changes []Change) [][]int {
	leaders := make([]int, len(changes))
	leaderOf := func(i int) int {
		for leaders[i] != i {
			leaders[i] = leaders[leaders[i]]
			i = leaders[i]
		}
		return i
	}
	firstWith := make(map[string]int, len(changes))
	for i := range changes {
		leaders[i] = i
		for _, name := range changes[i].names() {
			if first, isShared := firstWith[name]; isShared {
				leaders[leaderOf(i)] = leaderOf(first)
			} else {
				firstWith[name] = i
			}
		}
	}
	groups := make([][]int, len(changes))
	for i := range changes {
		groups[leaderOf(i)] = append(groups[leaderOf(i)], i)
	}
	return slices.DeleteFunc(groups, func(group []int) bool { return group == nil })
}

// names are all by which a row may find the article, before the change or after it.
func (c *Change) names() []string {
	names := c.Codes()
	if c.Was != nil {
		names = append(names, c.Was.Codes()...)
	}
	for i, code := range names {
		names[i] = till.CodeKey(code)
	}
	if c.foundByName { // a namesake that is saved first would be taken for it at the next import
		names = append(names, "name "+store.Fold(c.Name))
	}
	return names
}

package stock

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"comanda/store/outbox"
)

const sqlArticleSetSince = `SELECT 1 FROM operator_log WHERE seq > $1 AND act IN ('` + string(outbox.LogArticleSet) + `', '` + string(outbox.LogArticlesImported) + `',
	'` + string(outbox.LogLineMatched) + `', '` + string(outbox.LogRepriced) + `', '` + string(outbox.LogTaxRateSet) + `') LIMIT 1`

// ArticlesPiece is a part of a list's changes. The caller has compared the list with all articles, codes included, outside
// the transaction, since sales wait for that. Changes between which a code passes must be in one piece.
type ArticlesPiece struct {
	Changes []ArticleChange
	Mark    int64 // the StockMark from before the comparison, or the mark that the piece before has returned
	Left    int   // the list's changes after this piece; with the last one, lines of orders that wait for an article are looked up again
}

// ImportPiece writes a piece, and returns the mark for the next. If an article was set since the piece's mark, nothing is
// written and done is false.
func (tx *Tx) ImportPiece(p ArticlesPiece, who string) (mark int64, done bool, err error) {
	var stale bool
	var leftBefore int
	err = tx.sql.Together(
		func() (err error) {
			stale, err = tx.sql.Find(sqlArticleSetSince, []any{p.Mark}, new(int64))
			return err
		},
		func() (err error) { leftBefore, _, err = tx.ImportLeft(); return err })
	if err != nil {
		return 0, false, err
	}
	if stale {
		return 0, false, nil
	}
	changes := slices.Clone(p.Changes) // in the order of the tables' keys, far fewer pages are written
	slices.SortFunc(changes, func(a, b ArticleChange) int { return strings.Compare(a.SKU, b.SKU) })
	if err := tx.put(changes, CostByImport, who); err != nil {
		return 0, false, err
	}
	if p.Left == 0 {
		if err := tx.matchAll(); err != nil {
			return 0, false, err
		}
	}
	if err := tx.LogAct(p.logLine(leftBefore, who)); err != nil {
		return 0, false, err
	}
	mark, err = tx.sql.Seq()
	return mark, err == nil, err
}

// ofLongList is the subject of the lines in the operator log that count what an import has left to save. The newest of them
// holds, so an import that leaves nothing writes one more if the count is above 0.
const ofLongList = "long list"

func (p ArticlesPiece) logLine(leftBefore int, who string) outbox.OperatorAction {
	line := outbox.OperatorAction{Who: who, Code: outbox.LogArticlesImported, Detail: fmt.Sprintf("%d new or changed", len(p.Changes)),
		Args: outbox.Says("articles", "changed", fmt.Sprint(len(p.Changes)))}
	if p.Left > 0 || leftBefore > 0 {
		line.Subject, line.Args = ofLongList, line.Args.With("left", strconv.Itoa(p.Left))
	}
	return line
}

// ImportLeft is how many changes the newest import has not saved, since it was interrupted or is still running, and the
// time of its last piece.
func (tx *Tx) ImportLeft() (left int, at int64, err error) {
	last, err := tx.LastActOf(ofLongList, outbox.LogArticlesImported)
	if err != nil {
		return 0, 0, err
	}
	left, _ = strconv.Atoi(last.Args.Get("left")) // without such a line it is 0
	return left, last.At, nil
}

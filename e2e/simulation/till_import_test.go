//go:build integration

package simulation

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"comanda/e2e/simulation/internal/machine"
)

// The owner's own lists of articles. They have one ware, and tins, which are sold only around their first stock.

const (
	shortList = 12
	longList  = 1010 // the program writes 1,000 articles at once
)

// articleList is a file, and what its rows mean.
type articleList struct {
	heading  string // without the column of the stock
	hasStock bool
	rows     []listRow
	flags    []string

	firstTin  *listRow // of a long list, whose first piece changes it
	meanwhile func()   // trade between two pieces, or between a cut and the repeat; may be nil
}

type listRow struct {
	code  string
	cells string  // without the stock
	then  article // whether it is untracked follows from the stock
	stock *grams  // nil for an empty cell

	keepsNone bool // the cell says N/A in place of a stock, which ends the keeping of one

	salesAreHeld bool // no ticket of the article's sales is carried out before the import has ended

	// planImport sets these.
	takesStock  bool
	levelAtPlan grams
}

const fullHeading = "Code,Name,Price,Cost,Department"

// drawRow gives an article another price.
func (w *walk) drawRow(code, name string) listRow {
	was, _ := w.till.stocked(code)
	a := was.article
	a.price = a.price%(80*peso) + 15*peso + cents(w.dice.IntN(1000))
	a.cost = costFor(a.price)
	a.department = oneOf(w, "Groceries", "Drinks", "Cleaning")
	return listRow{code: code, cells: fmt.Sprintf("%s,%s,%v,%v,%s", code, name, a.price, a.cost, a.department), then: a}
}

func (w *walk) drawStock() *grams {
	switch {
	case w.chance(15):
		return nil
	case w.chance(10):
		return new(grams)
	}
	return new(piece * grams(1+w.dice.IntN(40)))
}

func newList() articleList {
	return articleList{heading: fullHeading, flags: []string{"--currency", "MXN", "--costs", "without"}}
}

func (w *walk) drawList(tins int) articleList {
	l := newList()
	l.hasStock = true
	ware := skus[oneOf(w, mug, 2, 3)]
	l.rows = append(l.rows, w.drawRow(ware, ware))
	from := w.dice.IntN(2 * shortList)
	for n := from; n < from+tins; n++ {
		l.rows = append(l.rows, w.drawRow(fmt.Sprintf("TIN-%04d", n), fmt.Sprint("Tin of kind ", n)))
	}
	for i := range l.rows {
		r := &l.rows[i]
		r.stock = w.drawStock()
		r.keepsNone = r.stock == nil && r.code != ware && w.chance(50)
	}
	if tins == longList {
		l.firstTin = new(l.rows[1])
	}
	return l
}

func (w *walk) importList() bool {
	if w.box.impaired() {
		return false
	}
	w.runImport(w.drawList(oneOf(w, shortList, shortList, longList)))
	return true
}

// runImport is often cut off, and then repeated.
func (w *walk) runImport(l articleList) {
	command := append([]string{"articles", "import", w.box.path("list.csv"), "--yes"}, l.flags...)
	if !w.calm && w.chance(80) {
		w.planImport(l)
		w.cutImport(command, l)
	}
	w.planImport(l)
	w.box.mustRun(command...)
	if _, left := w.judgeImport(l); left > 0 {
		w.tillFault(falselyDone, "the import has ended well, and left %d rows", left)
	}
}

// planImport decides which rows take their stock, and saves the file.
func (w *walk) planImport(l articleList) {
	var text strings.Builder
	text.WriteString(l.heading)
	if l.hasStock {
		text.WriteString(",Stock")
	}
	for i := range l.rows {
		r := &l.rows[i]
		w.planStock(r)
		text.WriteString("\n" + r.cells)
		if r.stock != nil {
			text.WriteString("," + r.stock.String())
		} else if r.keepsNone {
			text.WriteString(",N/A")
		} else if l.hasStock {
			text.WriteString(",")
		}
	}
	for !w.box.machine.On() { // a list that is saved without power is gone when that returns
		w.box.wait(time.Second + max(0, time.Until(w.box.darkTill)))
	}
	w.box.save("list.csv", text.String()+"\n")
	lines := strings.Split(text.String(), "\n")
	w.tellTill("a list of %d rows is imported: %q … %q", len(l.rows), lines[:2], lines[max(2, len(lines)-freshTins):])
}

// cutImport stops or kills the command, cuts the power, or trades beside it. The command may have ended before.
func (w *walk) cutImport(command []string, l articleList) {
	w.box.start()
	var code int
	p := w.box.launch(command, io.Discard, io.Discard, &code)
	betweenPieces := l.firstTin != nil && (l.meanwhile != nil || w.chance(70))
	switch {
	case betweenPieces:
		hasBegun := w.awaitFirstPiece(p, *l.firstTin)
		trades := hasBegun && l.meanwhile != nil && w.chance(65)
		if trades {
			w.tellTill("the first piece is saved")
			l.meanwhile()
		}
		if !trades || w.chance(30) {
			oneOf(w, p.Stop, p.Kill, w.box.machine.CutPower)()
		}
	case w.chance(70):
		p.KillAfter(1 + w.dice.IntN(40))
	default:
		w.box.cutPowerAfter(1 + w.dice.IntN(40))
	}
	for began := time.Now(); !hasEnded(p); w.box.wait(100 * time.Millisecond) {
		if time.Since(began) > time.Hour {
			w.tillFault(neverEnds, "the import does not end")
		}
	}
	saved, left := w.judgeImport(l)
	w.tellTill("the import has saved %d rows and left %d", saved, left)
	w.note(importHalted, saved > 0 && left > 0)
	w.note(importStruck, p.Killed() && !betweenPieces)
	if !p.Killed() && code == 0 && left > 0 {
		w.tillFault(falselyDone, "the import has ended well, and left %d rows", left)
	}
	if l.meanwhile != nil {
		l.meanwhile()
		w.settle()
	}
}

func hasEnded(p *machine.Process) bool {
	select {
	case <-p.Done():
		return true
	default:
		return false
	}
}

// awaitFirstPiece returns in the pause that the program makes after a piece, and reports whether it has seen one.
func (w *walk) awaitFirstPiece(p *machine.Process, first listRow) bool {
	for range 100 {
		w.box.wait(time.Millisecond)
		var shown articleRow
		w.box.get("/api/articles/"+first.code, &shown)
		if shown.Price == first.then.price {
			return true
		}
		if hasEnded(p) {
			break
		}
	}
	return false
}

// judgeImport holds that each article is whole: as the model has it, or as the list makes it. It counts those that the
// list changes, and gives the model those that are saved.
func (w *walk) judgeImport(l articleList) (saved, left int) {
	shown := bySKU(items[articleRow](w.box, "/api/articles?"))
	changed := map[string]stocked{}
	for _, r := range l.rows {
		was, known := w.till.stocked(r.code)
		now := l.apply(r, was, known)
		row, isShown := shown[r.code]
		isAsBefore := isShown == known && (!known || w.shows(row, was))
		takesFirstStock := known && r.takesStock
		switch {
		case isShown && w.shows(row, now):
			changed[r.code] = now
			if !isAsBefore {
				saved++
			}
			w.note(firstStockTaken, takesFirstStock && !was.isCounted)
			w.note(firstStockSold, takesFirstStock && !was.isCounted && was.level != r.levelAtPlan)
			w.note(firstStockCounted, takesFirstStock && was.isCounted)
		case isAsBefore:
			left++
			w.note(firstStockCut, takesFirstStock)
		default:
			w.tillFault(viewDiffers, "%s is %v with the stock %q, and neither %v nor %v", r.code, row.article(), row.Stock, was, now)
		}
	}
	w.till.put(changed)
	w.traces.unseen = true
	for _, code := range slices.Sorted(maps.Keys(w.till.tins)) {
		if row := shown[code]; !w.shows(row, w.till.tins[code]) {
			w.tillFault(viewDiffers, "%s is %v with the stock %q, not %v", code, row.article(), row.Stock, w.till.tins[code])
		}
	}
	if len(shown) > len(skus)+len(w.till.tins) {
		w.tillFault(doubled, "there are %d articles, not %d", len(shown), len(skus)+len(w.till.tins))
	}
	return saved, left
}

// shows leaves a level that tickets may still move to judgeShelves, which waits for them.
func (w *walk) shows(row articleRow, s stocked) bool {
	levelIsOpen := s.ticketMayWait || row.SKU == skus[mug]
	return row.article() == s.article && (levelIsOpen || row.Stock == w.levelShown(s.article, s.level))
}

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

// The owner's own list of articles. It has one ware, and tins, which nobody buys.

const (
	shortList = 12
	longList  = 1010 // the program writes 1,000 articles at once
)

// articleList is a file, and what the articles must be once it is imported.
type articleList struct {
	text      string
	ware      int
	then      article            // of the ware
	tins      map[string]article // all, also those that the file lacks
	firstCode string             // of a tin that the first piece changes
}

// drawList gives every tin a stock, which only a new one takes. The ware has none, since it would take that too if it
// had never moved.
func (w *walk) drawList(rows int) articleList {
	l := articleList{ware: oneOf(w, mug, 2, 3), tins: map[string]article{}}
	maps.Copy(l.tins, w.till.tins)
	var text strings.Builder
	text.WriteString("Code,Name,Price,Cost,Department,Stock\n")
	row := func(code, name string, a article) article {
		a.price, a.department = a.price%(80*peso)+15*peso+cents(w.dice.IntN(1000)), oneOf(w, "Groceries", "Drinks", "Cleaning")
		a.cost = costFor(a.price)
		a.firstCount = piece * grams(w.dice.IntN(40))
		stock := a.firstCount.String()
		if a.untracked {
			stock = "N/A"
		} else if code == skus[l.ware] {
			stock = ""
		}
		fmt.Fprintf(&text, "%s,%s,%v,%v,%s,%s\n", code, name, a.price, a.cost, a.department, stock)
		return a
	}
	l.then = row(skus[l.ware], skus[l.ware], w.till.articles[l.ware])
	from := w.dice.IntN(2 * shortList)
	for n := from; n < from+rows; n++ {
		code := fmt.Sprintf("TIN-%04d", n)
		was, known := l.tins[code]
		was.untracked = n%7 == 0
		tin := row(code, fmt.Sprint("Tin of kind ", n), was)
		if known {
			tin.firstCount = was.firstCount
		}
		l.tins[code] = tin
	}
	l.text, l.firstCode = text.String(), fmt.Sprintf("TIN-%04d", from)
	return l
}

// importList is often cut off, and then repeated.
func (w *walk) importList() bool {
	if w.box.impaired() || !w.box.machine.On() { // a list that is saved without power is gone when that returns
		return false
	}
	rows := oneOf(w, shortList, shortList, longList)
	l := w.drawList(rows)
	w.box.save("list.csv", l.text)
	w.tellTill("a list of %d tins from %s on is imported, with %s as %v", rows, l.firstCode, skus[l.ware], l.then)
	command := []string{"articles", "import", w.box.path("list.csv"), "--currency", "MXN", "--costs", "without", "--yes"}
	if !w.calm && w.chance(80) {
		w.cutImport(command, l, rows == longList && w.chance(70))
	}
	w.box.mustRun(command...)
	w.till.articles[l.ware], w.till.tins, w.traces.unseen = l.then, l.tins, true
	w.judgeImport(l)
	return true
}

// cutImport stops or kills the command, or cuts the power. It may have ended before.
func (w *walk) cutImport(command []string, l articleList, betweenPieces bool) {
	w.box.start()
	var code int
	p := w.box.launch(command, io.Discard, io.Discard, &code)
	switch {
	case betweenPieces:
		w.awaitFirstPiece(p, l)
		oneOf(w, p.Stop, p.Kill, w.box.machine.CutPower)()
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
}

func hasEnded(p *machine.Process) bool {
	select {
	case <-p.Done():
		return true
	default:
		return false
	}
}

// awaitFirstPiece returns in the pause that the program makes after a piece.
func (w *walk) awaitFirstPiece(p *machine.Process, l articleList) {
	for range 100 {
		w.box.wait(time.Millisecond)
		var shown articleRow
		w.box.get("/api/articles/"+l.firstCode, &shown)
		if shown.Price == l.tins[l.firstCode].price || hasEnded(p) {
			return
		}
	}
}

// judgeImport holds that each article is whole: as the model has it, or as the list makes it. It counts those that the
// list changes.
func (w *walk) judgeImport(l articleList) (saved, left int) {
	shown := bySKU(items[articleRow](w.box, "/api/articles?"))
	judge := func(code, is, before, after string) {
		switch {
		case is != before && is != after:
			w.tillFault(viewDiffers, "%s is %s, and neither %s nor %s", code, is, before, after)
		case is != after:
			left++
		case is != before:
			saved++
		}
	}
	judge(skus[l.ware], shown[skus[l.ware]].article().String(), w.till.articles[l.ware].String(), l.then.String())
	const missing = "missing"
	asListed := func(a article, level string) string { return fmt.Sprintf("%v with the stock %q", a, level) }
	for _, code := range slices.Sorted(maps.Keys(l.tins)) {
		is, before, after := missing, missing, l.tins[code]
		if row, found := shown[code]; found {
			is = asListed(row.article(), row.Stock)
		}
		if was, known := w.till.tins[code]; known {
			before = asListed(was, w.levelShown(was, was.firstCount))
		}
		judge(code, is, before, asListed(after, w.levelShown(after, after.firstCount)))
	}
	if len(shown) > len(skus)+len(l.tins) {
		w.tillFault(doubled, "there are %d articles, not %d", len(shown), len(skus)+len(l.tins))
	}
	return saved, left
}

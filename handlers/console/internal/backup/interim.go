package backup

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"comanda/handlers/console/internal/page"
	"comanda/schema/till"
	"comanda/store/backup"
	"comanda/store/outbox"
	"comanda/store/restore"
	"comanda/store/shop"
	"comanda/store/stock"
)

// InterimPath is the list of a shop's trade between beginning anew and the restore of its older backup.
const InterimPath = "/restore/interim"

const actsOfPage = 500

// keptFiles lists the files that such restores have set aside, oldest first.
func keptFiles(tx *outbox.Tx) ([]backup.ShopFile, error) {
	lineage, err := backup.In(tx).Lineage()
	return slices.DeleteFunc(lineage.Former, func(f backup.ShopFile) bool { return f.KeptAs == "" }), err
}

func readKeptFiles(v *page.Visit) (files []backup.ShopFile, err error) {
	err = v.View(func(tx *outbox.Tx) (err error) {
		files, err = keptFiles(tx)
		return err
	})
	return files, err
}

// interimHref is "" without a list, and if the file can't be read, which the page's other reads tell.
func interimHref(v *page.Visit) string {
	files, _ := readKeptFiles(v)
	if len(files) == 0 || v.Uses.NoShop() {
		return ""
	}
	return InterimPath
}

// interimView is one page of that list.
type interimView struct {
	BeganAt  int64
	File     string
	Warning  string // why the list is not whole, or ""
	IsEmpty  bool
	Parts    []interimPart
	NextHref string       // "" on the last page
	Others   []page.Offer // the lists of other interim shops
}

type interimPart struct {
	Title, How string
	Rows       []interimRow
}

type interimRow struct {
	What     string
	Name     string // the paper's number, the order's id, or the article's code
	Article  string // the name of one
	Of       string // the sale of a return
	Customer string
	At       int64
	Amount   string
	Paid     []string
	Note     string
	Present  string // says that today's shop has it; or ""
	Lines    []interimLine
}

type interimLine struct{ Quantity, Name, SKU, Total string }

// interim is GET /restore/interim. It reads the kept file, so the list lasts as long as that does.
func (c *Pages) interim(v *page.Visit) error {
	if c.IsShut() { // the stand-in would say that there is no such list
		return v.ShowUnusable()
	}
	files, err := readKeptFiles(v)
	if err != nil {
		return err
	}
	chosen := len(files) - 1
	if name := v.QueryParam("file"); name != "" {
		chosen = slices.IndexFunc(files, func(f backup.ShopFile) bool { return f.KeptAs == name })
	}
	if chosen < 0 {
		return outbox.ErrNotFound
	}
	file := files[chosen]
	skip, _ := strconv.Atoi(v.QueryParam("after")) // anything else is the first page
	skip = max(skip, 0)

	view := interimView{BeganAt: file.MadeAt, File: file.KeptAs}
	acts, unread := restore.ReadInterim(v.Request().Context(), c.DB.Path(), file, skip, actsOfPage+1)
	if errors.Is(unread, outbox.ErrNotFound) {
		view.Warning = v.Lang.Say("interim.gone")
	} else if unread != nil {
		view.Warning = v.Lang.Say("interim.unread")
	}
	if len(acts) > actsOfPage {
		acts = acts[:actsOfPage]
		view.NextHref = InterimPath + "?" + url.Values{"file": {file.KeptAs}, "after": {strconv.Itoa(skip + actsOfPage)}}.Encode()
	}
	view.IsEmpty = len(acts) == 0 && unread == nil
	for _, other := range slices.Delete(files, chosen, chosen+1) {
		view.Others = append(view.Others, page.Offer{Label: other.KeptAs, Path: InterimPath + "?" + url.Values{"file": {other.KeptAs}}.Encode()})
	}
	var present []bool
	err = v.View(func(tx *outbox.Tx) (err error) {
		present, err = outbox.Map(tx, acts, func(act restore.InterimAction) (bool, error) { return isPresent(tx, act) })
		return err
	})
	if err != nil {
		return err
	}
	view.Parts = newInterimParts(v.Lang, acts, present)
	return v.Show(http.StatusOK, "interim", page.Sheet{Body: view})
}

// isPresent reports whether today's shop has an article, a customer or a web order of the list.
func isPresent(tx *outbox.Tx, act restore.InterimAction) (bool, error) {
	switch act.Part {
	case "articles":
		_, found, err := stock.In(tx).Article(act.SKU)
		return found, err
	case "customers":
		return shop.In(tx).UsesCurrency(act.CustomerID, act.Currency)
	case "orders":
		_, found, err := shop.In(tx).Order(act.OrderID)
		return found, err
	}
	return false, nil
}

func newInterimParts(l *page.Language, acts []restore.InterimAction, present []bool) (parts []interimPart) {
	for i, act := range acts {
		if i == 0 || act.Part != acts[i-1].Part {
			parts = append(parts, interimPart{Title: l.Say("interim.part." + act.Part), How: l.Say("interim.how." + act.Part)})
		}
		row := newInterimRow(l, act)
		if present[i] {
			row.Present = l.Say("interim.present")
		}
		last := &parts[len(parts)-1]
		last.Rows = append(last.Rows, row)
	}
	return parts
}

func newInterimRow(l *page.Language, act restore.InterimAction) interimRow {
	amount := func(number string) string {
		if number == "" {
			return ""
		}
		return l.Amount(number, act.Currency)
	}
	row := interimRow{What: l.Say("interim.kind." + act.Kind), Customer: act.Customer, At: act.At, Amount: amount(act.Amount), Note: act.Note}
	row.Name = cmp.Or(act.Number, act.SKU, act.OrderID)
	row.Article = act.Name
	if act.Kind == string(till.Return) {
		row.Of = act.OrderID
		if sale, isOfTill := till.NumberOf(act.OrderID); isOfTill {
			row.Of = sale.String()
		}
	}
	for _, paid := range act.Payments {
		row.Paid = append(row.Paid, l.Say("till.way."+string(paid.Way))+" "+amount(paid.Amount.String()))
	}
	for _, line := range act.Lines {
		row.Lines = append(row.Lines, interimLine{Quantity: line.Quantity, Name: line.Name, SKU: line.SKU, Total: amount(line.Total)})
	}
	return row
}

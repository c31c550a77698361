package articles

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"comanda/handlers/console/internal/page"
	"comanda/schema/till"
	"comanda/store"
	"comanda/store/stock"
)

// A bulk edit changes a selection of articles in three steps: choose, preview, confirm. The preview carries a digest of its
// changes. The confirmation reckons them again, and saves only if the digest is the same.

// bulkForm is one kind of bulk edit. It embeds a bulkEdit.
type bulkForm interface {
	edit() *bulkEdit
	// reckon gives the edit its Changes or its Problem, or finds that it is Done.
	reckon(v *page.Visit) error
	// confirm saves the changes, and sets Done. It leaves that empty to have the form shown again, and returns errStale if the
	// changes are not those of the digest.
	confirm(v *page.Visit, db *store.DB, digest string) error
	// view returns the name of the page's template too.
	view(l *page.Language) (template string, view bulkView)
}

// readBulkForm reads one kind of form from a query or a body.
type readBulkForm func(url.Values) (bulkForm, error)

// bulkEdit is what all kinds have in common.
type bulkEdit struct {
	selection

	Selected int
	Changes  []bulkChange
	Problem  string
	IsStale  bool   // a confirmation has found other changes than its preview had
	Done     string // the message with which the edit ends; "" until then
}

type bulkChange struct {
	was, now till.Article
	figures  string // those that must be the same at the confirmation
}

var errStale = errors.New("the articles have changed since the preview")

func (e *bulkEdit) edit() *bulkEdit { return e }

// readSelected returns the articles of the selection. If they are too many, the message tooMany becomes the Problem.
func (e *bulkEdit) readSelected(v *page.Visit, tooMany string) ([]till.Article, error) {
	articles, err := e.articles(v)
	if err != nil {
		return nil, err
	}
	if len(articles) > stock.MostPrices {
		e.Problem = v.Lang.Say(tooMany, "Most", stock.MostPrices)
		return nil, nil
	}
	e.Selected = len(articles)
	return articles, nil
}

// digest stands for all the changes.
func (e *bulkEdit) digest() string {
	sum := sha256.New()
	for _, c := range e.Changes {
		fmt.Fprintf(sum, "%q %s\n", c.was.SKU, c.figures)
	}
	return fmt.Sprintf("%.16x", sum.Sum(nil))
}

// wasPreviewed reports whether there are changes, and they are those of a preview's digest.
func (e *bulkEdit) wasPreviewed(digest string) bool {
	return len(e.Changes) > 0 && e.digest() == digest
}

func reckonBulk(v *page.Visit, read readBulkForm, values url.Values) (bulkForm, error) {
	form, err := read(values)
	if err != nil {
		return nil, err
	}
	return form, form.reckon(v)
}

// previewBulk answers a GET with the form, and with the preview once the form is filled in.
func previewBulk(v *page.Visit, read readBulkForm) error {
	form, err := reckonBulk(v, read, v.QueryParams())
	if err != nil {
		return err
	}
	return showBulk(v, form)
}

// confirmBulk answers a POST, which has the digest of a preview.
func (c *Pages) confirmBulk(v *page.Visit, read readBulkForm) error {
	values, err := v.Form()
	if err != nil {
		return err
	}
	form, err := reckonBulk(v, read, values)
	if err != nil {
		return err
	}
	if form.edit().Done != "" {
		return showBulk(v, form)
	}
	err = form.confirm(v, c.DB, values.Get("digest"))
	if errors.Is(err, errStale) {
		return showStaleBulk(v, read, values)
	}
	if err != nil {
		return err
	}
	return showBulk(v, form)
}

// showStaleBulk reckons the preview anew. The edit may turn out to be Done, since the other half of a double click may be
// what has changed the articles.
func showStaleBulk(v *page.Visit, read readBulkForm, values url.Values) error {
	form, err := reckonBulk(v, read, values)
	if err != nil {
		return err
	}
	form.edit().IsStale = true
	return showBulk(v, form)
}

// showBulk shows the page of an edit, or leads back to the list if that is Done.
func showBulk(v *page.Visit, form bulkForm) error {
	e := form.edit()
	if e.Done != "" {
		return v.Done(e.Path(e.After), e.Done)
	}
	status := http.StatusOK
	if e.IsStale {
		status = http.StatusConflict
	} else if e.Problem != "" {
		status = http.StatusUnprocessableEntity
	}
	var path string
	if v.Request().Method == http.MethodPost { // a link can't repeat it
		path = e.Path(e.After)
	}
	template, view := form.view(v.Lang)
	return v.Show(status, template, page.Sheet{Path: path, Body: view})
}

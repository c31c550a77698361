package stock

import (
	"crypto/sha256"
	"encoding/hex"

	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/outbox"
)

// Line is all that a line of an order says of its article.
type Line struct {
	Source string // "" for an order in comanda's own format
	SKU    string
	till.VendorID

	// Apart tells lines apart whose SKU is that of many articles, such as those of deleted products. Most have none.
	Apart string
	// Name reads the line's name, or "". Most lines find their article without it.
	Name func() (string, error)
}

// id is that of the line's row in unmatched_lines.
func (l Line) id() string {
	sum := sha256.Sum256([]byte(outbox.Key("line", l.Source, l.SKU, l.ID, l.Apart)))
	return hex.EncodeToString(sum[:6])
}

// finding is what a line's names lead to.
type finding struct {
	shelf     shelf
	found     bool
	taught    string         // the article that the source's orders have given the line's id so far, or ""
	unmatched *UnmatchedLine // the line's row, if it names no article and has one
}

const (
	sqlArticleByID = selectArticles + ` WHERE id = $1`
	sqlIDsArticle  = `SELECT article FROM article_ids WHERE vendor = $1 AND vendor_id = $2 AND source = $3`
)

// find is the one place where a line becomes an article. The first of these names counts:
//
//  1. the article's present code
//  2. a person's word on such lines
//  3. the id that the source's earlier orders have taught
//  4. the id from an import
//  5. a former code, a barcode, or the code in other letters
func (tx *Tx) find(l Line) (f finding, err error) {
	err = tx.sql.Together(
		func() (err error) {
			f.shelf, f.found, err = db.First(tx.sql, sqlArticle, []any{l.SKU}, scanShelf)
			return err
		},
		func() (err error) {
			f.taught, err = tx.articleWithID(l.VendorID, l.Source)
			return err
		})
	if err != nil {
		return f, err
	}
	if f.found {
		return f, nil
	}
	if err := tx.sql.AwaitAnswers(); err != nil {
		return f, err
	}
	row, hasRow, err := tx.unmatchedLine(l.id())
	if err != nil {
		return f, err
	}
	switch {
	case row.State == LineMatched:
		f.shelf, f.found, err = tx.shelfByID(row.article)
	case row.State == LineNoStock:
	default:
		f.shelf, f.found, err = tx.byOtherNames(l, f.taught)
	}
	if hasRow && !f.found {
		f.unmatched = &row
	}
	return f, err
}

func (tx *Tx) shelfByID(id string) (shelf, bool, error) {
	return db.First(tx.sql, sqlArticleByID, []any{id}, scanShelf)
}

// articleWithID is the id of the article that a source, or with "" an import, has given a vendor's id; "" for none.
func (tx *Tx) articleWithID(v till.VendorID, source string) (article string, err error) {
	if v.ID == "" {
		return "", nil
	}
	_, err = tx.sql.Find(sqlIDsArticle, []any{v.Vendor, v.ID, source}, &article)
	return article, err
}

// byOtherNames takes the steps 3 to 5 of find.
func (tx *Tx) byOtherNames(l Line, taught string) (shelf, bool, error) {
	if taught != "" {
		return tx.shelfByID(taught)
	}
	s, found, err := tx.imported(l.VendorID)
	if err != nil {
		return s, false, err
	}
	if found && l.Recurs() { // the export may have been another shop's
		name, err := l.Name()
		if err != nil {
			return s, false, err
		}
		found = name == "" || till.NamesAlike(name, s.Name)
	}
	if found {
		return s, true, nil
	}
	coded, err := tx.shelvesCoded(l.SKU)
	if len(coded) != 1 {
		return shelf{}, false, err
	}
	return coded[0], true, err
}

// imported finds the article that an import has given an id. An earlier release kept the id only in the code that it made.
func (tx *Tx) imported(v till.VendorID) (shelf, bool, error) {
	if v.ID == "" {
		return shelf{}, false, nil
	}
	article, err := tx.articleWithID(v, "")
	if err != nil {
		return shelf{}, false, err
	}
	if article != "" {
		return tx.shelfByID(article)
	}
	if v.Vendor != till.WooCommerce && v.Vendor != till.Square {
		return shelf{}, false, nil
	}
	return tx.shelfByID(till.MadeCode(v.ID))
}

// Named returns the article that a line names, and changes nothing.
func Named(tx *Tx, l Line) (till.Article, bool, error) {
	f, err := tx.find(l)
	return f.shelf.Article, f.found, err
}

// Kept reports whether a line's movements count in this database: at once, or with the match that it waits for. Those
// of an untracked article do, since they leave nothing to be done elsewhere.
func Kept(tx *Tx, l Line) (bool, error) {
	f, err := tx.find(l)
	if err != nil {
		return false, err
	}
	if f.found {
		return f.shelf.ownStock, nil
	}
	if f.unmatched == nil || f.unmatched.State != LineOpen {
		return false, nil
	}
	return tx.KeepsStock()
}

const sqlTeachID = `INSERT INTO article_ids (vendor, vendor_id, source, article, seq) VALUES ($1, $2, $3, $4, $5)
	ON CONFLICT (vendor, vendor_id, source) DO UPDATE SET article = excluded.article, seq = excluded.seq`

// teach gives an article the id of a source's line. An id is one article's, so another article loses it.
func (tx *Tx) teach(l Line, article string) error {
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	return tx.sql.Do(sqlTeachID, l.Vendor, l.ID, l.Source, article, seq)
}

// ArticleID is a vendor's id with the article that has it.
type ArticleID struct {
	till.VendorID
	Source string `json:"source,omitempty"` // whose orders have taught it; "" if an import has
	SKU    string `json:"-"`
}

func scanArticleID(scan func(...any) error, a *ArticleID) error {
	return scan(&a.Vendor, &a.ID, &a.Source, &a.SKU)
}

const (
	selectIDs = `SELECT vendor, vendor_id, source, (SELECT sku FROM articles WHERE id = article) FROM article_ids`
	// By article_ids_of.
	sqlIDsOfArticle = selectIDs + ` WHERE article = (SELECT id FROM articles WHERE sku = $1) ORDER BY seq DESC, vendor, vendor_id LIMIT 100`
	// By the primary key.
	sqlIDsOfVendor = selectIDs + ` WHERE vendor = $1 AND (vendor_id, source) > ($2, $3) ORDER BY vendor_id, source LIMIT $4`
)

// ArticleIDs lists the ids that vendors have for the article with a present code, newest first.
func (tx *Tx) ArticleIDs(sku string) ([]ArticleID, error) {
	return db.Collect(tx.sql, sqlIDsOfArticle, []any{sku}, scanArticleID)
}

// ArticleIDsAfter lists a page of the ids of one vendor. The first page follows an ArticleID that has only the Vendor.
func (tx *Tx) ArticleIDsAfter(last ArticleID, limit int) ([]ArticleID, error) {
	return db.Collect(tx.sql, sqlIDsOfVendor, []any{last.Vendor, last.ID, last.Source, limit}, scanArticleID)
}

package stock

import (
	"encoding/json"
	"errors"
	"strings"
	"unicode/utf8"

	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/db"
)

// LineState says what a person has made of the lines that name no article.
type LineState string

// The states of an UnmatchedLine.
const (
	LineOpen    LineState = "open"
	LineMatched LineState = "matched"
	LineNoStock LineState = "no_stock" // it is no article of stock, such as a fee
)

// Known reports whether a text is one of the states.
func (s LineState) Known() bool { return s == LineOpen || s == LineMatched || s == LineNoStock }

// UnmatchedLine stands for all lines of a source's orders that have the same SKU and id, and named no article.
type UnmatchedLine struct {
	ID       string       `json:"id"`
	State    LineState    `json:"state"`
	Source   string       `json:"source"` // "" for orders in comanda's own format
	SKU      string       `json:"sku"`
	Vendor   string       `json:"vendor"`
	VendorID string       `json:"vendor_id"`
	Name     string       `json:"name"`
	OrderID  string       `json:"order_id"` // the newest such order
	Sold     money.Amount `json:"sold"`     // in tickets that have moved no stock
	Returned money.Amount `json:"returned"`
	FirstAt  int64        `json:"first_at"`
	Seq      int64        `json:"seq"`

	// Only lists and MatchLine fill these in.
	Article  *till.Article `json:"article,omitempty"`  // that a person has chosen
	Proposed *till.Article `json:"proposed,omitempty"` // the likely article of an open line

	article string // its id
}

func (u UnmatchedLine) line() Line {
	return Line{Source: u.Source, SKU: u.SKU, VendorID: till.VendorID{Vendor: u.Vendor, ID: u.VendorID}, Name: func() (string, error) { return u.Name, nil }}
}

const (
	unmatchedColumns = `id, state, source, sku, vendor, vendor_id, name, order_id, sold, returned, first_at, seq, article`
	selectUnmatched  = `SELECT ` + unmatchedColumns + ` FROM unmatched_lines`
	sqlUnmatchedLine = selectUnmatched + ` WHERE id = $1`
)

func scanUnmatched(scan func(...any) error, u *UnmatchedLine) error {
	var sold, returned string
	err := scan(&u.ID, (*string)(&u.State), &u.Source, &u.SKU, &u.Vendor, &u.VendorID, &u.Name, &u.OrderID, &sold, &returned, &u.FirstAt, &u.Seq, &u.article)
	if err != nil {
		return err
	}
	var faults [2]error
	u.Sold, faults[0] = money.Parse(sold)
	u.Returned, faults[1] = money.Parse(returned)
	return errors.Join(faults[:]...)
}

// isText reports whether PostgreSQL takes a person's input as an argument.
func isText(input string) bool { return utf8.ValidString(input) && !strings.ContainsRune(input, 0) }

func (tx *Tx) unmatchedLine(id string) (UnmatchedLine, bool, error) {
	if !isText(id) {
		return UnmatchedLine{}, false, nil
	}
	return db.First(tx.sql, sqlUnmatchedLine, []any{id}, scanUnmatched)
}

const (
	sqlMiss = `INSERT INTO missed_moves (move_key, line, kind, quantity, cause_seq, order_id) VALUES ($1, $2, $3, $4, $5, $6) ON CONFLICT (move_key) DO NOTHING`

	sqlPutUnmatched = `INSERT INTO unmatched_lines (` + unmatchedColumns + `, sku_key) VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14)
	ON CONFLICT (id) DO UPDATE SET state = excluded.state, name = excluded.name, order_id = excluded.order_id, sold = excluded.sold,
	returned = excluded.returned, article = excluded.article`
)

// miss records a ticket that has moved no stock. So it does for a line that is no article of stock, since that word may
// be taken back.
func (tx *Tx) miss(u *UnmatchedLine, g Goods) error {
	name, err := g.Line.Name()
	if err != nil {
		return err
	}
	n, err := tx.sql.Exec(sqlMiss, g.Key, u.ID, string(g.Move.Kind), g.Move.Quantity.String(), g.Cause, g.Move.OrderID)
	if err != nil {
		return err
	}
	if n == 0 {
		return nil
	}
	if name != "" || u.Name == "" {
		u.Name, u.OrderID = name, g.Move.OrderID
	}
	if g.Move.Kind == till.Sold {
		u.Sold = u.Sold.Add(g.Move.Quantity).Short()
	} else {
		u.Returned = u.Returned.Add(g.Move.Quantity).Short()
	}
	if u.Seq == 0 {
		u.FirstAt = tx.Now()
		u.Seq, err = tx.sql.Seq()
		if err != nil {
			return err
		}
	}
	return tx.putUnmatched(*u)
}

func (tx *Tx) putUnmatched(u UnmatchedLine) error {
	return tx.sql.Do(sqlPutUnmatched, u.ID, string(u.State), u.Source, u.SKU, u.Vendor, u.VendorID, u.Name, u.OrderID, u.Sold.String(), u.Returned.String(),
		u.FirstAt, u.Seq, u.article, till.IndexKey(u.SKU))
}

// By the primary keys.
const sqlAwaitingMatch = `SELECT move_key FROM missed_moves WHERE move_key IN (SELECT value FROM json_each($1, '$'))
	AND (SELECT state FROM unmatched_lines WHERE id = line) = 'open' AND ` + isOwnStock

// AwaitingMatch returns those of some tickets' keys whose movement waits for the match of its line.
func AwaitingMatch(tx *Tx, keys []string) ([]string, error) {
	if len(keys) == 0 {
		return nil, nil
	}
	list, _ := json.Marshal(keys) // texts always can be
	return db.Collect(tx.sql, sqlAwaitingMatch, []any{string(list)}, db.ScanText)
}

// By unmatched_lines_by_state.
const sqlUnmatchedLines = selectUnmatched + ` WHERE state = $1 AND seq < $2 ORDER BY seq DESC LIMIT $3`

// UnmatchedLines lists the lines in one state, newest first, below a sequence number; 0 means all. There are none while a
// real warehouse keeps the stock.
func (tx *Tx) UnmatchedLines(state LineState, before int64, limit int) ([]UnmatchedLine, error) {
	keeps, err := tx.KeepsStock()
	if err != nil {
		return nil, err
	}
	if !keeps {
		return []UnmatchedLine{}, nil
	}
	all, err := db.Collect(tx.sql, sqlUnmatchedLines, []any{string(state), below(before), limit}, scanUnmatched)
	if err != nil {
		return nil, err
	}
	if state == LineOpen {
		return all, tx.propose(all)
	}
	return all, tx.sql.ForAll(len(all), func(i int) error { return tx.addArticle(&all[i]) })
}

// UnmatchedLine returns one of those lines.
func (tx *Tx) UnmatchedLine(id string) (UnmatchedLine, bool, error) {
	u, found, err := tx.unmatchedLine(id)
	if err != nil {
		return u, false, err
	}
	if !found {
		return u, false, nil
	}
	one := []UnmatchedLine{u}
	if u.State == LineMatched {
		err = tx.addArticle(&one[0])
	} else {
		err = tx.propose(one)
	}
	return one[0], true, err
}

func (tx *Tx) addArticle(u *UnmatchedLine) error {
	if u.article == "" {
		return nil
	}
	s, found, err := tx.shelfByID(u.article)
	if found {
		u.Article = &s.Article
	}
	return err
}

// By unmatched_lines_by_state.
const sqlOpenCount = `SELECT count(*) FROM (SELECT 1 FROM unmatched_lines WHERE state = 'open' AND ` + isOwnStock + ` ORDER BY seq LIMIT 1000) AS some_open`

// OpenLines counts the lines that wait for a match, up to 1,000.
func OpenLines(tx *Tx) (n int64, err error) {
	_, err = tx.sql.Find(sqlOpenCount, nil, &n)
	return n, err
}

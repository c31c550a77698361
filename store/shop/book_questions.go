package shop

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"comanda/schema/book"
	"comanda/store/db"
)

// Questions are worked out with each statement. The table of that name only finds the orders that have some.

const (
	sqlDropQuestions = `DELETE FROM questions WHERE order_id = $1`
	sqlPutQuestions  = `INSERT INTO questions (order_id, topic, text, ids, asked_at, seq) VALUES ($1, $2, $3, $4, $5, $6)
	ON CONFLICT (order_id) DO UPDATE SET topic = excluded.topic, text = excluded.text, ids = excluded.ids, seq = excluded.seq`
)

func (tx *Tx) indexQuestions(b *OrderBook) error {
	var ids []string
	for _, q := range b.Questions {
		ids = append(ids, q.ID+"="+q.Amount.String())
	}
	now := strings.Join(ids, " ")
	if now == b.askedIDs {
		return nil
	}
	seq, err := tx.sql.Seq()
	if err != nil {
		return err
	}
	if now == "" {
		return tx.sql.Do(sqlDropQuestions, b.OrderID)
	}
	return tx.sql.Do(sqlPutQuestions, b.OrderID, string(indexedTopic(b.Questions[0])), b.Questions[0].Text, now, tx.Now(), seq)
}

// MaybeTwice stands in the index for a book.AskTwice that is not certain, so that a count need not claim more than is known.
const MaybeTwice book.Topic = "maybe_twice"

func indexedTopic(q book.Question) book.Topic {
	if q.Topic == book.AskTwice && q.Maybe {
		return MaybeTwice
	}
	return q.Topic
}

// Questioned is an order with open questions, and the gravest of them.
type Questioned struct {
	OrderID string
	Seq     int64 // changes with its questions
	Topic   book.Topic
	Text    string
	At      int64 // since when it has had any
}

const (
	askedColumns = `order_id, seq, topic, text, asked_at`
	// By questions_seq.
	sqlOpenQuestions  = `SELECT ` + askedColumns + ` FROM questions WHERE seq < $1 ORDER BY seq DESC LIMIT $2`
	sqlAskedOf        = `SELECT ` + askedColumns + ` FROM questions WHERE order_id = $1`
	sqlQuestionCounts = `SELECT topic, count(*) FROM questions GROUP BY topic`
)

func scanQuestioned(scan func(...any) error, a *Questioned) error {
	return scan(&a.OrderID, &a.Seq, (*string)(&a.Topic), &a.Text, &a.At)
}

// OpenQuestions lists the orders with open questions, newest first, below the given seq; 0 means all.
func (tx *Tx) OpenQuestions(before int64, limit int) ([]Questioned, error) {
	return db.Collect(tx.sql, sqlOpenQuestions, []any{cmp.Or(before, math.MaxInt64), limit}, scanQuestioned)
}

// QuestionCounts counts the orders with open questions by the topic of their gravest one.
func (tx *Tx) QuestionCounts() (map[book.Topic]int64, error) {
	counts := map[book.Topic]int64{}
	return counts, tx.sql.Each(sqlQuestionCounts, nil, func(scan func(...any) error) error {
		var topic string
		var n int64
		err := scan(&topic, &n)
		counts[book.Topic(topic)] = n
		return err
	})
}

// By sales_notices. A sale's own notice is one of an earlier release.
const (
	unasked        = `notice <> '' AND NOT EXISTS (SELECT 1 FROM questions WHERE order_id = sales.order_id)`
	sqlNoticeCount = `SELECT (SELECT count(*) FROM questions) + (SELECT count(*) FROM sales WHERE ` + unasked + `)`
	sqlNotices     = `SELECT ` + saleColumns + ` FROM sales WHERE ` + unasked + ` AND seq < $1 ORDER BY seq DESC LIMIT $2`
)

// NoticeCount is how many orders have an open question or a notice for a person.
func (tx *Tx) NoticeCount() (n int64, err error) {
	_, err = tx.sql.Find(sqlNoticeCount, nil, &n)
	return n, err
}

// SaleNotices is Notices without the orders that have an open question.
func (tx *Tx) SaleNotices(before int64, limit int) ([]Sale, error) {
	return db.Collect(tx.sql, sqlNotices, []any{cmp.Or(before, math.MaxInt64), limit}, scanSale)
}

// Notices lists the orders that NoticeCount counts, newest first, below the given seq; 0 means all. Each is as Notice returns it.
func (tx *Tx) Notices(before int64, limit int) ([]Sale, error) {
	all, err := tx.SaleNotices(before, limit)
	if err != nil {
		return nil, err
	}
	asked, err := tx.OpenQuestions(before, limit)
	if err != nil {
		return nil, err
	}
	for _, a := range asked {
		s, _, err := tx.Sale(a.OrderID)
		if err != nil {
			return nil, err
		}
		all = append(all, a.on(s))
	}
	slices.SortFunc(all, func(a, b Sale) int { return cmp.Compare(b.Seq, a.Seq) })
	return all[:min(len(all), limit)], nil
}

// Notice is Sale for showing: an open question is its Notice and gives its Seq. An order in comanda's own format has such a
// sale while it has a question, without a Source. It is not for PutSale.
func (tx *Tx) Notice(orderID string) (Sale, bool, error) {
	s, found, err := tx.Sale(orderID)
	if err != nil {
		return s, false, err
	}
	a, asked, err := db.First(tx.sql, sqlAskedOf, []any{orderID}, scanQuestioned)
	if err != nil {
		return s, found, err
	}
	if !asked {
		return s, found, nil
	}
	return a.on(s), true, nil
}

// on shows the question as a sale's notice. It makes up the sale of an order that has none.
func (a Questioned) on(s Sale) Sale {
	if s.OrderID == "" {
		s = Sale{OrderID: a.OrderID, CameBy: ByWebhook, State: SaleDecided, FirstAt: a.At, SettledAt: &a.At}
	}
	s.Notice, s.Seq = a.Text, a.Seq
	return s
}

const sqlClearNotice = `UPDATE sales SET notice = '' WHERE order_id = $1 AND notice <> ''`

// SeeNotices notes that a person has seen to an order's notice, and to each of its questions that asks for no more.
func (tx *Tx) SeeNotices(orderID string) error {
	if _, err := tx.sql.Exec(sqlClearNotice, orderID); err != nil {
		return err
	}
	if err := tx.orderChanged(orderID); err != nil {
		return err
	}
	b, err := OpenBook(tx, orderID)
	if NoBook(err) {
		return nil
	}
	if err != nil {
		return err
	}
	tx.touch(orderID) // the index may have a question that only an earlier release asked
	for _, q := range b.Questions {
		if !q.MayBeSeen() {
			continue
		}
		if err := tx.Remark(orderID, book.Remark{Says: book.Seen, Word: q.ID}); err != nil {
			return err
		}
	}
	return nil
}

// A refund of ours that is done, with nothing beside it, raises no question.
const sqlMayBeAsked = `SELECT order_id FROM questions UNION SELECT order_id FROM remarks UNION SELECT order_id FROM returns WHERE parked = 1 OR state <> 'standing'
	UNION SELECT order_id FROM movements WHERE ` + IsOutside + ` OR state = 'failed'`

// DeriveQuestions mends the index of open questions.
func DeriveQuestions(tx *Tx) error {
	orders, err := db.Collect(tx.sql, sqlMayBeAsked, nil, db.ScanText)
	if err != nil {
		return err
	}
	for _, id := range orders {
		b, err := ReadBook(tx, id)
		if NoBook(err) {
			continue
		}
		if err != nil {
			return err
		}
		if err := tx.indexQuestions(b); err != nil {
			return err
		}
	}
	return nil
}

// IsOutside selects the refunds that others have reported. It is the predicate of movements_outside.
const IsOutside = `teller <> 'comanda' AND kind <> 'payment'`

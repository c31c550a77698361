package cli

import (
	"crypto/rand"
	"fmt"
	"strings"

	"comanda/schema/book"
	"comanda/store/db"
)

// questions prints each open question with the commands that answer it. All answers to one question share an id, so only
// one of them can count. Each report has its own yes, and one no answers them all.
func (s *session) questions(statement book.Statement, db string) {
	for _, q := range statement.Questions {
		s.printf("\nquestion: %s\n", s.show(q.Text))
		s.explainHold(q)
		answer := actCommand{"answer", rand.Text()[:10], db, statement.OrderID}
		for _, n := range q.News {
			s.printf("  %s\n", s.show(askedNews(statement, q, n)))
			if q.Topic == book.AskInstead {
				s.printf("  %s\n", s.show(answer.with([]string{"--refund", fmt.Sprint(n.Refund)}, q.ID, string(book.ActYes))))
			}
		}
		if len(q.News) > 1 && q.Topic == book.AskInstead {
			s.printf("  If none of them was paid in its place:\n")
		}
		for _, do := range q.Answers {
			if do != book.ActYes || len(q.News) == 0 {
				s.printf("  %s\n", s.show(answer.with(nil, q.ID, string(do))))
			}
		}
	}
}

// explainHold says what the answers do to an order that is held, since "no" could be read as "stop it".
func (s *session) explainHold(q book.Question) {
	if q.Topic != book.AskHeld {
		return
	}
	waiting := "its refund is"
	if q.Return == "" {
		waiting = "its goods are"
	}
	s.printf("  The answer no lifts the hold: the order goes ahead as it is decided now, and %s sent.\n", waiting)
	s.printf("  The answer give_up stops it: %s not sent. There is no answer yes.\n", waiting)
	if q.Hold == book.OtherDecision {
		s.printf("  Either way, money that has gone back stays on record: see `comanda differences list`.\n")
	}
}

// askedNews is the sentence for one report of a question.
func askedNews(statement book.Statement, q book.Question, n book.News) string {
	text := reported(n, statement.Currency)
	switch {
	case q.Topic == book.AskTwice:
		return text
	case q.Topic != book.AskInstead:
		return text + " That refund has failed."
	case n.CopyOf != 0:
		return text + fmt.Sprintf(" Is that refund %d of %s, or was it paid in place of this one?", n.CopyOf, instant(n.CopyOfAt))
	}
	return text + " Was it paid in place of this one?"
}

var tellerTexts = map[book.Teller]string{book.Shop: "The shop recorded", book.Gateway: "The gateway refunded", book.Person: "A person noted",
	book.Comanda: "Another order with this payment got"}

// reported says who has told of how much, and when.
func reported(n book.News, currency string) string {
	text := fmt.Sprintf("%s %s %s at %s", tellerTexts[n.Teller], n.Amount, currency, instant(n.At))
	if n.Reference != "" {
		text += " (" + n.Reference + ")"
	}
	return text + "."
}

// originalOf names the refund that a report is taken for. A return on account has no number.
func originalOf(statement book.Statement, n book.News) string {
	if _, isListed := statement.Refund(n.CopyOf); !isListed {
		return "the return on account of " + instant(n.CopyOfAt)
	}
	return fmt.Sprintf("refund %d of %s", n.CopyOf, instant(n.CopyOfAt))
}

// copies prints the reports that the sums take for another refund, each with the command that parts it.
func (s *session) copies(statement book.Statement, db string) {
	ofShop := false
	for _, n := range statement.Copies() {
		s.printf("\ncopy: %s It is taken for %s, and not counted again. If these are two refunds:\n",
			s.show(reported(n, statement.Currency)), originalOf(statement, n))
		separate := actCommand{"separate", rand.Text()[:10], db, statement.OrderID}
		s.printf("  %s\n", s.show(separate.with(nil, fmt.Sprint(n.Refund))))
		ofShop = ofShop || n.Teller == book.Shop
	}
	if ofShop {
		s.printf("If the shop never records a refund that was made elsewhere, write copies-nothing = true into its [[source]].\n")
	}
}

// actCommand is the beginning of a command that acts on an order's money, for a person to paste.
type actCommand struct{ name, id, db, orderID string }

func (c actCommand) with(flags []string, args ...string) string {
	words := append([]string{"comanda order", c.name, "--id", c.id}, flags...)
	if !db.IsURL(c.db) { // a URL may hold a password
		words = append(words, "--db", shellQuote(c.db))
	}
	if strings.HasPrefix(c.orderID, "-") {
		words = append(words, "--")
	}
	words = append(words, shellQuote(c.orderID))
	for _, arg := range args {
		words = append(words, shellQuote(arg))
	}
	return strings.Join(words, " ")
}

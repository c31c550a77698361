package console

import "comanda/schema/book"

// news is a report of money that went back, in the shop's words, with the buttons that are about it alone.
type news struct {
	Refund    int64
	Text      string
	Reference string
	Offers    []offer
}

// reported says who has told of how much, and when: "The shop recorded MXN 300.00 on 26/12/2026 at 10:32."
func (l *language) reported(n book.News, currency string) string {
	return l.say("news.by."+string(n.Teller), "Sum", l.amount(n.Amount.String(), currency),
		"Day", l.time(n.At, l.region.day), "Hour", l.time(n.At, l.region.hours))
}

// original names the refund that the sums take a report for: "the refund of 10:31". Its day is said if it is another.
func (l *language) original(n book.News) string {
	day, hour := l.time(n.CopyOfAt, l.region.day), l.time(n.CopyOfAt, l.region.hours)
	if day == l.time(n.At, l.region.day) {
		return l.say("news.original", "Hour", hour)
	}
	return l.say("news.original_of_day", "Day", day, "Hour", hour)
}

// askedNews words each report that a question is about. ours is the sum of the return.
func (l *language) askedNews(q book.Question, currency, ours string) (all []news) {
	for _, n := range q.News {
		text := l.reported(n, currency)
		if q.Topic == book.AskInstead && n.CopyOf != 0 {
			text += " " + l.say("news.copy_or_instead", "Original", l.original(n), "Ours", ours)
		} else if q.Topic == book.AskInstead {
			text += " " + l.say("news.instead", "Ours", ours)
		} else if q.Topic != book.AskTwice {
			text += " " + l.say("news.failed")
		}
		all = append(all, news{Refund: n.Refund, Text: text, Reference: n.Reference})
	}
	return all
}

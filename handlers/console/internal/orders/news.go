package orders

import (
	"comanda/handlers/console/internal/page"
	"comanda/schema/book"
)

// news is a report of money that went back, in the shop's words, with the buttons that are about it alone.
type news struct {
	Refund    int64
	Text      string
	Reference string
	Offers    []page.Offer
}

// reportedText says who has told of how much, and when: "The shop recorded MXN 300.00 on 26/12/2026 at 10:32."
func reportedText(l *page.Language, n book.News, currency string) string {
	return l.Say("news.by."+string(n.Teller), "Sum", l.Amount(n.Amount.String(), currency),
		"Day", l.Time(n.At, l.Region.Day), "Hour", l.Time(n.At, l.Region.Hours))
}

// originalOf names the refund that the sums take a report for: "the refund of 10:31". Its day is said if it is another.
func originalOf(l *page.Language, n book.News) string {
	day, hour := l.Time(n.CopyOfAt, l.Region.Day), l.Time(n.CopyOfAt, l.Region.Hours)
	if day == l.Time(n.At, l.Region.Day) {
		return l.Say("news.original", "Hour", hour)
	}
	return l.Say("news.original_of_day", "Day", day, "Hour", hour)
}

// askedNews words each report that a question is about. ours is the sum of the return.
func askedNews(l *page.Language, q book.Question, currency, ours string) (all []news) {
	for _, n := range q.News {
		text := reportedText(l, n, currency)
		if q.Topic == book.AskInstead && n.CopyOf != 0 {
			text += " " + l.Say("news.copy_or_instead", "Original", originalOf(l, n), "Ours", ours)
		} else if q.Topic == book.AskInstead {
			text += " " + l.Say("news.instead", "Ours", ours)
		} else if q.Topic != book.AskTwice {
			text += " " + l.Say("news.failed")
		}
		all = append(all, news{Refund: n.Refund, Text: text, Reference: n.Reference})
	}
	return all
}

package page

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/bojanz/currency"

	"comanda/store/backup"
)

// Sentence is one line of the counter's status, with its severity.
type Sentence struct {
	Level string // "bad", "warn" or "good"
	Text  string
	Said  string // the program's own explanation in English, or ""
	Link  string // the page with details, or ""
}

func Joined(by, text, more string) string {
	if more == "" {
		return text
	}
	return text + by + more
}

// Near is a time of day, with its date unless that is today's.
func (l *Language) Near(ms, now int64) string {
	text := l.Time(ms, l.Region.Hours)
	if day := l.Time(ms, l.Region.Day); day != l.Time(now, l.Region.Day) {
		text += " (" + day + ")"
	}
	return text
}

func (l *Language) SumsText(sums []currency.Amount) string {
	parts := make([]string, len(sums))
	for i, a := range sums {
		parts[i] = l.Amount(a.Number(), a.CurrencyCode())
	}
	return strings.Join(parts, " + ")
}

// Series joins texts as "a, b and c".
func (l *Language) Series(parts []string) string {
	if last := len(parts) - 1; last > 0 {
		return l.Say("say.and", "First", strings.Join(parts[:last], ", "), "Last", parts[last])
	}
	return strings.Join(parts, "")
}

func Capitalized(text string) string {
	r, size := utf8.DecodeRuneInString(text)
	if size == 0 {
		return ""
	}
	return string(unicode.ToUpper(r)) + text[size:]
}

// Offer is a button that leads to an act's page.
type Offer struct{ Label, Path string }

// Sums adds refunds up, one sum a currency.
func (l *Language) Sums(refunds backup.GapRefunds) string {
	var sums []string
	for _, sum := range refunds.Sums() {
		sums = append(sums, l.Amount(sum.Amount.String(), sum.Currency))
	}
	return l.Series(sums)
}

func CutTo(text string, letters int) string {
	runes := []rune(text)
	if len(runes) <= letters {
		return text
	}
	return string(runes[:letters-1]) + "…"
}

// Whole gives a preset's phrase a capital and a stop, so that it can stand alone. The name comanda keeps its small letter.
func (s Sentence) Whole() Sentence {
	whole := func(phrase string) string {
		if phrase == "" {
			return ""
		}
		if !strings.HasPrefix(phrase, "comanda") {
			phrase = Capitalized(phrase)
		}
		return strings.TrimSuffix(phrase, ".") + "."
	}
	s.Text, s.Said = whole(s.Text), whole(s.Said)
	return s
}

package page

import (
	"fmt"
	"html/template"
	"net/url"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/bojanz/currency"

	"comanda/handlers/text/terminal"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/views"
)

// funcs are the formatters that every template may call.
func (l *Language) funcs() template.FuncMap {
	return template.FuncMap{
		"t":         l.Say,
		"inenglish": func() bool { return l.Code == "en" },

		"n":        l.Number,
		"when":     l.When,
		"minute":   l.minute,
		"minutein": l.minuteIn,
		"date":     l.date,
		"clock":    l.clock,
		"age":      l.Age,

		"visible":      Visible,
		"pretty":       Pretty,
		"withcommands": withCommands,
		"shell":        ShellQuoted,
		"db":           dbArgument,

		"targetname": l.Target,
		"connection": l.connection,
		"papername":  PaperName,
		"ordername":  orderName,
		"buyer":      l.Buyer,
		"stepafter":  stepAfter,

		"why":           l.Why,
		"loggedaction":  l.loggedAction,
		"loggedsubject": l.loggedSubject,
		"loggeddetail":  l.loggedDetail,
		"loggedwho":     l.LoggedWho,
	}
}

// Moment renders one step of an order's story. Quoted text is not translated.
func (l *Language) Moment(m views.Moment) template.HTML {
	names := slices.Clone(m.Names)
	for i := 1; i < len(names); i += 2 {
		if value, isText := names[i].(string); isText {
			names[i] = l.momentValue(fmt.Sprint(names[i-1]), Visible(value))
		}
	}
	sentence := l.sayFrom(l.timeline, m.Phrase, names...)
	if sentence == m.Phrase { // the catalogue lacks it
		return inWords("en", m.Text)
	}
	text := template.HTML(template.HTMLEscapeString(sentence)) // visible would spoil the no-break space of a sum
	if m.Detail == "" {
		return text
	}
	if m.Act != nil {
		return text + ": " + l.loggedDetail(*m.Act)
	}
	if m.Attempt != nil {
		return text + ": " + l.attemptMoment(m)
	}
	if m.Kind == "clock" {
		return text + ": " + l.Said("clock."+m.Detail, m.Detail)
	}
	return text + ": " + l.Why(outbox.Reason{Detail: m.Detail, Cause: m.Cause})
}

// momentValue translates a value of a moment if there are words for it. Other pages show outcomes and acts too, so those
// have their words in the console's catalogue.
func (l *Language) momentValue(name, value string) string {
	switch name {
	case "Outcome":
		return l.SayOr("outcome."+value, value)
	case "Action":
		return l.action(value)
	case "Who":
		return l.Who(value)
	case "Customer":
		return l.Buyer(value)
	case "Sum":
		number, code, _ := strings.Cut(value, " ")
		return l.Amount(number, code)
	}
	id := name + "." + value
	if words := l.timeline.Say(id, nil); words != id {
		return words
	}
	return value
}

// Said returns the message if the catalogue has it, and otherwise the program's English text.
func (l *Language) Said(id, text string, pairs ...any) template.HTML {
	if words := l.Say(id, pairs...); words != id {
		return template.HTML(template.HTMLEscapeString(Visible(words)))
	}
	return inWords("en", text)
}

// inWords tags a text with its language; "" means unknown.
func inWords(lang, text string) template.HTML {
	return template.HTML(fmt.Sprintf(`<span lang="%s">%s</span>`, lang, template.HTMLEscapeString(Visible(text))))
}

// Amount formats money exactly. Several currencies share a symbol, so all but a shop's only currency show their code.
func (l *Language) Amount(number, code string) string {
	a, err := currency.NewAmount(number, code)
	if err != nil {
		return number + " " + code
	}
	if code != "" && code == l.ShopCurrency {
		return l.localMoney.Format(a)
	}
	return l.Money.Format(a)
}

const isoMillis = "2006-01-02T15:04:05.000Z07:00"

// When renders Unix milliseconds as a <time> element in the shop's zone.
func (l *Language) When(ms int64) template.HTML { return l.at(ms, l.Region.seconds()) }

// minute is when without the seconds.
func (l *Language) minute(ms int64) template.HTML { return l.at(ms, l.Region.Minutes()) }

// minuteIn is minute in another shop's zone, which may be nil.
func (l *Language) minuteIn(zone *time.Location, ms int64) template.HTML {
	there := *l
	if zone != nil {
		there.Zone = zone
	}
	return there.minute(ms)
}

// date is when without the time of day.
func (l *Language) date(ms int64) template.HTML { return l.at(ms, l.Region.Day) }

// clock is when without the date.
func (l *Language) clock(ms int64) template.HTML { return l.at(ms, l.Region.Hours) }

func (l *Language) at(ms int64, layout string) template.HTML {
	if ms <= 0 {
		return "–"
	}
	return template.HTML(fmt.Sprintf(`<time datetime="%s">%s</time>`, time.UnixMilli(ms).UTC().Format(isoMillis), l.Time(ms, layout))) // the layouts hold no markup
}

func (l *Language) Time(ms int64, layout string) string {
	return time.UnixMilli(ms).In(l.Zone).Format(layout)
}

// Age formats a duration in milliseconds by its two largest units.
func (l *Language) Age(ms int64) string {
	d := time.Duration(max(ms, 0)) * time.Millisecond
	days, hours, minutes, seconds := int64(d/(24*time.Hour)), int64(d/time.Hour)%24, int64(d/time.Minute)%60, int64(d/time.Second)%60
	switch {
	case days > 0:
		return l.Say("age.days", "Days", days, "Hours", hours)
	case hours > 0:
		return l.Say("age.hours", "Hours", hours, "Minutes", minutes)
	case minutes > 0:
		return l.Say("age.minutes", "Minutes", minutes, "Seconds", seconds)
	}
	return l.Say("age.seconds", "Seconds", seconds)
}

// Visible replaces invisible and direction-changing characters by visible signs. The template does the escaping.
func Visible(s string) string {
	return strings.Map(func(r rune) rune {
		if r == '\n' || r == '\t' || unicode.IsPrint(r) {
			return r
		}
		if r < 0x20 {
			return 0x2400 + r // its symbol
		}
		return '\uFFFD'
	}, s)
}

// quotedCommand is how the program's own sentences name a command.
var quotedCommand = regexp.MustCompile("`((?:comanda|delivery =|Delivery:) [^`]+)`")

// withCommands escapes a sentence, and shows the commands in it as code. Other backticks may be a user's, and stay.
func withCommands(text string) template.HTML {
	return template.HTML(quotedCommand.ReplaceAllString(template.HTMLEscapeString(text), "<code>$1</code>"))
}

// ShellQuoted quotes a text as one shell word, for commands that the visitor pastes. Invisible characters are spelled
// out, so the command does what it appears to do.
func ShellQuoted(s string) string {
	if runtime.GOOS == "windows" {
		return terminal.QuoteForPowerShell(terminal.Visible(s, true))
	}
	plain := func(r rune) bool {
		return (r >= 'a' && r <= 'z') || (r >= 'A' && r <= 'Z') || (r >= '0' && r <= '9') || strings.ContainsRune("-_./:=@%+,", r)
	}
	if s != "" && s[0] != '-' && !strings.ContainsFunc(s, func(r rune) bool { return !plain(r) }) {
		return s
	}
	if (utf8.ValidString(s) && !strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsPrint(r) })) || strings.HasSuffix(s, "\n") {
		return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
	}
	return `"$(printf '` + spelledOut(s) + `')"`
}

// spelledOut escapes a text for printf(1), with invisible characters in octal.
func spelledOut(s string) string {
	var b strings.Builder
	for i, r := range s {
		size := max(1, utf8.RuneLen(r))
		if r == utf8.RuneError && !strings.HasPrefix(s[i:], "\uFFFD") {
			size = 1 // an invalid byte
		}
		if strings.ContainsRune(`-%'\`, r) || !unicode.IsPrint(r) || (size == 1 && r == utf8.RuneError) {
			for _, c := range []byte(s[i : i+size]) {
				fmt.Fprintf(&b, `\%03o`, c)
			}
			continue
		}
		b.WriteRune(r)
	}
	return b.String()
}

// QueryWith is a query string of pairs of name and value; an empty text and a number 0 are left out.
func QueryWith(pairs ...any) template.URL {
	q := url.Values{}
	for i := 0; i+1 < len(pairs); i += 2 {
		if value := pairs[i+1]; value != "" && value != int64(0) {
			q.Set(fmt.Sprint(pairs[i]), fmt.Sprint(value))
		}
	}
	return template.URL(q.Encode())
}

// dbArgument is the value of --db in a command to paste. A URL would either show its password or lack it.
func dbArgument(database string) string {
	if db.IsURL(database) && runtime.GOOS == "windows" {
		return "$env:COMANDA_DB"
	}
	if db.IsURL(database) {
		return `"$COMANDA_DB"`
	}
	return ShellQuoted(database)
}

// Duration is Age with fractions of a second.
func (l *Language) Duration(d time.Duration) string {
	switch {
	case d >= time.Minute:
		return l.Age(d.Milliseconds())
	case d >= time.Second:
		return l.numbers.Sprintf("%.1f\u00a0s", d.Seconds())
	case d > 0 && d < time.Millisecond:
		return l.numbers.Sprintf("%.2f\u00a0ms", d.Seconds()*1000)
	}
	return l.numbers.Sprintf("%d\u00a0ms", d.Round(time.Millisecond).Milliseconds())
}

// Share is a part of a whole in percent. Only nothing is 0, and only all is 100.
func (l *Language) Share(part, whole int64) string {
	percent := 100 * float64(part) / float64(max(whole, 1))
	if part == 0 || part == whole {
		return l.numbers.Sprintf("%.0f\u00a0%%", percent)
	}
	return l.numbers.Sprintf("%.1f\u00a0%%", min(max(percent, 0.1), 99.9))
}

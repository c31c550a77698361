package page

import (
	"cmp"
	"net/http"
	"strings"
	"time"

	textlanguage "golang.org/x/text/language"

	"comanda/handlers/shop/report"
	"comanda/schema/translate"
)

// Region is a way to write numbers and dates in one of the console's languages.
type Region struct {
	Tag   string // BCP 47; CLDR has its numbers and money
	Name  string // in its own language
	Day   string // layouts of package time
	Hours string
}

const (
	yearFirst, dayFirst, monthFirst = time.DateOnly, "02/01/2006", "01/02/2006"
	hours24, hours12                = "15:04", "3:04\u00a0PM"
)

// Minutes is the layout of a date with its time of day. The scripts write times by it too: static/time.js.
func (r Region) Minutes() string { return r.Day + " " + r.Hours }

// seconds is Minutes with the seconds.
func (r Region) seconds() string { return strings.Replace(r.Minutes(), "04", "04:05", 1) }

// Span reads a day, a minute or a second as the region writes it, also without leading zeros, or a day as in 2027-01-31. It
// returns its first moment, and the first after it.
func (r Region) Span(text string, zone *time.Location) (first, next time.Time, isTime bool) {
	plain := strings.NewReplacer("\u00a0", " ", "02", "2", "01", "1")
	text = strings.ToUpper(strings.Join(strings.Fields(text), " "))
	for layout, length := range map[string]time.Duration{r.seconds(): time.Second, r.Minutes(): time.Minute} {
		if first, err := time.ParseInLocation(plain.Replace(layout), text, zone); err == nil {
			return first, first.Add(length), true
		}
	}
	if date, err := time.Parse(plain.Replace(r.Day), text); err == nil {
		text = date.Format(time.DateOnly)
	}
	day, err := report.PeriodOf(report.Day, text, time.Now().In(zone))
	return day.From, day.To, err == nil && text != ""
}

// regions are the ones that the console knows. The first of a language also serves its other regions.
var regions = []Region{
	{"en-001", "International", yearFirst, hours24},
	{"en-AU", "Australia", dayFirst, hours12},
	{"en-CA", "Canada", yearFirst, hours12},
	{"en-IN", "India", dayFirst, hours12},
	{"en-IE", "Ireland", dayFirst, hours24},
	{"en-NZ", "New Zealand", dayFirst, hours12},
	{"en-GB", "United Kingdom", dayFirst, hours24},
	{"en-US", "United States", monthFirst, hours12},
	{"es-MX", "México", dayFirst, hours24},
	{"es-AR", "Argentina", dayFirst, hours24},
	{"es-BO", "Bolivia", dayFirst, hours24},
	{"es-CL", "Chile", "02-01-2006", hours24},
	{"es-CO", "Colombia", dayFirst, hours24},
	{"es-CR", "Costa Rica", dayFirst, hours24},
	{"es-EC", "Ecuador", dayFirst, hours24},
	{"es-ES", "España", dayFirst, hours24},
	{"es-PY", "Paraguay", dayFirst, hours24},
	{"es-PE", "Perú", dayFirst, hours24},
	{"es-UY", "Uruguay", dayFirst, hours24},
	{"es-VE", "Venezuela", dayFirst, hours24},
}

// RegionsOf lists the regions of a language.
func RegionsOf(code string) (all []Region) {
	for _, r := range regions {
		if strings.HasPrefix(r.Tag, code) {
			all = append(all, r)
		}
	}
	return all
}

// LanguageOf returns the visitor's language and region. The browser decides each of the two that the visitor has not chosen.
func (c *Site) LanguageOf(r *http.Request) *Language {
	known, chosen := c.Languages(), ""
	if cookie, err := r.Cookie(LanguageCookie); err == nil && known[cookie.Value] != nil {
		chosen = cookie.Value
	}
	tags, _, _ := textlanguage.ParseAcceptLanguage(r.Header.Get("Accept-Language")) // a malformed header has no tags
	for _, tag := range tags {
		base, _, country := tag.Raw()
		if code := base.String(); known[code] != nil && (chosen == "" || chosen == code) {
			return cmp.Or(known[code+"-"+country.String()], known[code])
		}
	}
	return known[cmp.Or(chosen, translate.Languages[0])]
}

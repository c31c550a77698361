package app_test

import (
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// shopWords are those that an outbox without a shop must not meet, by language.
var shopWords = map[string]*regexp.Regexp{
	"en": regexp.MustCompile(`(?i)\b(shops?|orders?|refund\w*|deliver(y|ies)|gateways?|warehouses?|customers?|articles?|payments?|stock|inventory|tills?|sales?|cashiers?|money|credit)\b`),
	"es": regexp.MustCompile(`(?i)(^|\PL)(tiendas?|pedidos?|reembols\pL+|entregas?|pasarelas?|almacén|clientes?|artículos?|pagos?|existencias|inventario|cajas?|ventas?|cajeros?|dinero|crédito)($|\PL)`),
}

var (
	pageLink = regexp.MustCompile(`<a [^>]*href="(/[^"#]*)`)
	// SQL, flags, the names of settings and the hashed audit trail are released text. So is what doctor says of a clock, which
	// means no shop's order.
	releasedText = regexp.MustCompile(`(?s)<pre[ >].*?</pre>|<table [^>]*id="all-settings">.*?</table>|--shop|the order of things`)
	spokenValue  = regexp.MustCompile(`(?:placeholder|aria-label|title|alt)="([^"]*)"`)
	anyTag       = regexp.MustCompile(`<[^>]*>`)
)

// readOut is all the text of a page that a person may see or hear.
func readOut(page string) string {
	page = releasedText.ReplaceAllString(page, " ")
	text := anyTag.ReplaceAllString(page, " ")
	for _, m := range spokenValue.FindAllStringSubmatch(page, -1) {
		text += " " + m[1]
	}
	return text
}

// walk follows every link from some pages, but for those into the manual, which describes all uses. It returns where it was.
func (a *application) walk(lang string, paths ...string) []string {
	a.Helper()
	for i := 0; i < len(paths); i++ {
		page := a.page(paths[i], lang)
		text := readOut(page)
		for _, at := range shopWords[lang].FindAllStringIndex(text, -1) {
			a.Errorf("%s says %q", paths[i], strings.Join(strings.Fields(text[max(0, at[0]-60):min(len(text), at[1]+60)]), " "))
		}
		for _, m := range pageLink.FindAllStringSubmatch(page, -1) {
			isAside := strings.HasPrefix(m[1], "/manual") || strings.HasPrefix(m[1], "/language")
			if !isAside && !slices.Contains(paths, m[1]) {
				paths = append(paths, m[1])
			}
		}
	}
	return paths
}

// askTruth presses the button of the page Truth, and waits for the answers.
func (a *application) askTruth() {
	a.Helper()
	req, _ := http.NewRequest(http.MethodPost, here+"/truth", nil)
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	res, err := (&http.Transport{DialContext: a.dial, DisableKeepAlives: true}).RoundTrip(req)
	if err != nil {
		a.Fatal(err)
	}
	_ = res.Body.Close()
	for range 100 {
		if strings.Contains(a.page("/truth", "en"), "invariant: no effect twice") {
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
	a.Fatalf("the button got %s, and the page has no answers", res.Status)
}

func TestOutboxMeetsNoWordOfShops(t *testing.T) {
	settings := ownTable("works", "204") + ownTable("refuses", "422/no-such-user") + ownTable("lost", "404") + ownTable("unsure", "500") + ownTable("unused", "204")
	inApplication(t, settings, func(a *application) {
		for lang := range shopWords {
			a.walk(lang, "/") // before the first ticket
		}
		for _, effect := range []string{"works", "refuses", "lost", "unsure"} {
			a.has(a.add(effect, effect+":1", "{}"), "201")
		}
		a.ask("POST", here+"/api/relay/pause", "{}")
		a.has(a.page("/relay", "en"), "--batch")
		a.askTruth()
		unlinked := []string{"/", "/orders", "/orders?q=user", "/orders?q=nobody", "/login", "/tickets/99",
			"/rail/confirm?do=retry&id=2", "/rail/confirm?do=settle&id=2", "/rail/confirm?do=resolve&id=4", "/rail/confirm?do=discard&id=3", "/rail/confirm?do=resend&id=1"}
		for lang := range shopWords {
			seen := a.walk(lang, slices.Clone(unlinked)...)
			for _, path := range strings.Fields("/rail /attention /tickets/2 /orders/user-7 /orders/user-7/receipt /settings /network /backups /restore /technical /relay /graph /truth /sessions") {
				if !slices.Contains(seen, path) {
					t.Errorf("no link leads to %s", path)
				}
			}
		}
	})
}

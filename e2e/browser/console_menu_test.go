//go:build integration

package browser

import (
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"comanda/e2e/internal/e2etest"
	"comanda/e2e/internal/shoptest"
	"comanda/e2e/sample"
	"comanda/store/lab/testrun"
)

// menuScreens are a phone and a laptop, light and dark, in both languages. Four of the eight hold every pair of these, and
// are enough unless pictures are wanted.
func menuScreens() (all []screen) {
	for i, size := range []screen{{width: 390, height: 844}, {width: 1366, height: 768}} {
		for j, scheme := range []string{"light", "dark"} {
			for k, lang := range []string{"es-MX", "en-US"} {
				if (i+j+k)%2 == 0 || os.Getenv("COMANDA_SHOTS") != "" {
					all = append(all, screen{fmt.Sprint(size.width, "-", scheme, "-", lang), size.width, size.height, scheme, lang})
				}
			}
		}
	}
	return all
}

// Every page to which the menu or a page's tabs lead looks right, has one line of header, and speaks one language: in a
// shop with a day behind it, in an empty one and in an outbox. COMANDA_SHOTS=DIR keeps a picture of each.
func TestEveryPageOfTheMenu(t *testing.T) {
	t.Parallel()
	t.Run("filled", func(t *testing.T) {
		b := newBrowser(t)
		shop, base := sampleShop(t)
		must(0, sample.SampleArticles(t.Context(), shop.File))(t)
		sale := sellAtTheCounter(t, base)
		b.walkTheMenu(t, base, "filled", menuOfAShop, "/", "/orders/sale-"+sale, "/till/paper/"+sale, "/customers/"+sample.Account, "/article?sku=5", "/articles?show=low")
	})
	t.Run("empty", func(t *testing.T) {
		b := newBrowser(t)
		server := must(shoptest.OnFile(t, e2etest.BuiltProgram(t)).Serve(""))(t)
		b.walkTheMenu(t, server.URL, "empty", menuOfAShop, "/?try", "/", "/settings/stock", "/settings/edit?kind=source&preset=woocommerce")
	})
	t.Run("outbox", func(t *testing.T) {
		b := newBrowser(t)
		b.walkTheMenu(t, sampleOutbox(t), "outbox", menuOfAnOutbox, "/", "/search?q=user-1", "/tickets/1")
	})
}

// sellAtTheCounter books a shift with a sale on account, an article that runs low, a return and a drawer that is short.
// It returns a sale's number.
func sellAtTheCounter(t *testing.T, base string) string {
	book := func(what, request string) string {
		res, answer := e2etest.Ask(t, http.MethodPost, base+"/api/till/"+what, request, "Content-Type", "application/json")
		number := regexp.MustCompile(`"number": ?"([^"]+)"`).FindStringSubmatch(answer)
		if res.StatusCode >= 300 || number == nil {
			t.Fatalf("%s: %d %s", request, res.StatusCode, answer)
		}
		return number[1]
	}
	book("drawer", `{"id":"float","kind":"float","amount":"500"}`)
	sale := book("sales", `{"id":"cash","line_items":[{"sku":"4","quantity":"2"},{"sku":"1","quantity":"0.5"}],"payments":[{"way":"cash","amount":"500"}]}`)
	book("sales", `{"id":"card","line_items":[{"sku":"TZ-BAR","discount":"10%"},{"sku":"TT-BAR","quantity":"3"}],"payments":[{"way":"card"}]}`)
	book("sales", `{"id":"owed","customer_id":"`+sample.Account+`","line_items":[{"sku":"5","quantity":"4"}],"payments":[{"way":"account"}]}`)
	book("returns", `{"id":"back","sale":"`+sale+`","line_items":[{"sku":"4","quantity":"1"}]}`)
	book("drawer", `{"id":"closing","kind":"closing","amount":"680"}`)
	return sale
}

// Some of the pages to which the menus must lead.
var (
	menuOfAShop    = []string{"/till/drawer", "/reports/debts", "/day", "/settings", "/rail", "/truth"}
	menuOfAnOutbox = []string{"/rail", "/attention", "/settings", "/truth"}
)

// walkTheMenu begins at some pages, and goes on to each that it finds in a menu.
func (b *browser) walkTheMenu(t *testing.T, base, shop string, wanted []string, paths ...string) {
	b.open(t, base+paths[0])
	b.eval(t, `localStorage.setItem("comanda.till.name", '"1"'), true`, new(bool)) // or the till asks for its name
	for _, l := range menuScreens() {
		b.lookLike(t, l)
		isSpanish := strings.HasPrefix(l.lang, "es")
		// The Spanish screens have both sizes and both colour schemes, and the English ones have the same markup.
		runsAxe := testrun.FullSize(isSpanish, true)
		for i := 0; i < len(paths); i++ {
			name := shop + regexp.MustCompile(`\W+`).ReplaceAllString(paths[i], "-")
			b.open(t, base+paths[i])
			if runsAxe {
				b.looksRight(t, l, name)
			} else {
				b.fitsScreen(t, l, name)
			}
			b.hasOneLineOfHeader(t, l, name)
			b.showsEveryReportTab(t, l, name)
			b.hasNoSpoiltSign(t, name)
			if isSpanish {
				b.speaksNoEnglish(t, name)
			}
			var linked []string
			b.eval(t, `[...document.querySelectorAll("nav li:not([hidden]) > a, .p-technical .list a")].map(a => a.pathname)`, &linked)
			for _, path := range linked {
				if !slices.Contains(paths, path) {
					paths = append(paths, path)
				}
			}
		}
	}
	for _, path := range wanted {
		if !slices.Contains(paths, path) {
			t.Errorf("no menu leads to %s", path)
		}
	}
	b.stayedHome(t, base)
}

func (b *browser) hasOneLineOfHeader(t *testing.T, l screen, name string) {
	t.Helper()
	const twoLines = 2 * 44
	var height float64
	b.eval(t, `document.querySelector("header.top").offsetHeight`, &height)
	if height >= twoLines {
		t.Errorf("%s, %s: the header is %.0f px high", name, l.name, height)
	}
}

// hasNoSpoiltSign looks for the sign that stands for a character which can't be shown. The samples have no such character.
func (b *browser) hasNoSpoiltSign(t *testing.T, name string) {
	t.Helper()
	var found []string
	b.eval(t, `document.body.textContent.match(/.{0,30}\uFFFD.{0,30}/g) ?? []`, &found)
	if len(found) > 0 {
		t.Errorf("%s has spoilt text: %q", name, found)
	}
}

var englishWords = regexp.MustCompile(`.{0,30}\b(the|and|of|from|with|not|till|walk-in)\b.{0,30}`)

// speaksNoEnglish reads the open page, folded parts too, except code and what is marked as another language.
func (b *browser) speaksNoEnglish(t *testing.T, name string) {
	t.Helper()
	var text string
	b.eval(t, `(() => {
		const copy = document.body.cloneNode(true);
		copy.querySelectorAll("code, pre, [lang]:not([lang=es])").forEach(e => e.remove());
		copy.querySelectorAll("*").forEach(e => e.append(" "));
		return copy.textContent;
	})()`, &text)
	if found := englishWords.FindAllString(text, -1); found != nil {
		t.Errorf("%s has English: %q", name, found)
	}
}

func (b *browser) showsEveryReportTab(t *testing.T, l screen, name string) {
	t.Helper()
	var cutOff []string
	b.eval(t, `[...document.querySelectorAll(".report-tabs a")].filter(a => {
		const box = a.getBoundingClientRect();
		return box.left < 0 || box.right > innerWidth;
	}).map(a => a.textContent)`, &cutOff)
	if len(cutOff) > 0 {
		t.Errorf("%s at %s: the tabs %q are cut off", name, l.name, cutOff)
	}
}

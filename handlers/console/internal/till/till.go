package till

import (
	"encoding/json"
	"maps"
	"net/http"
	"strings"
	"sync"
	"time"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	"comanda/schema/till"
	"comanda/schema/translate"
	"comanda/store/outbox"
	"comanda/store/stock"
)

// tillView is each of the pages Sell, Return and Drawer. Their scripts read its first fields from data attributes.
type tillView struct {
	Words      string // JSON
	Region     string
	TimeLayout string
	Zone       string // the shop's, by its name; the machine's own has none, and is UTC with an Offset
	Offset     int    // in milliseconds
	Currency   string
	Sign       string // stands for Currency beside an amount: its local symbol, or its code
	Zero       string // an amount of nothing, with the currency's decimals
	Who        string // the visitor's name, as the journal has it
	CanSell    bool
	CanManage  bool // add articles, and set limits and rounding

	HasArticles bool // without one the page only says how to begin
}

func (c *Pages) tillPage(v *page.Visit, name, title string) error {
	var currency till.Currency
	err := v.View(func(tx *outbox.Tx) (err error) {
		currency, err = stock.In(tx).ArticlesCurrency()
		return err
	})
	if err != nil {
		return err
	}

	visitor := access.VisitorOf(v.Context)
	view := tillView{
		Words:       tillWords()[v.Lang.Code],
		Region:      v.Lang.Region.Tag,
		TimeLayout:  v.Lang.Region.Minutes(),
		Currency:    string(currency),
		Sign:        v.Lang.CurrencySign(string(currency)),
		Zero:        currency.Zero().String(),
		Who:         visitor.Name(),
		CanSell:     visitor.MaySell(),
		CanManage:   visitor.MayOperate(),
		HasArticles: currency != "",
	}
	view.Zone, view.Offset = c.zoneForScripts()
	return v.Show(http.StatusOK, name, page.Sheet{Title: v.Lang.Say(title), Body: view})
}

// zoneForScripts returns the name of the shop's zone. If a browser can't know that name, it returns UTC and the zone's
// present offset.
func (c *Pages) zoneForScripts() (name string, offsetMillis int) {
	name = c.Zone.String()
	_, err := time.LoadLocation(name)
	isKnown := err == nil
	hasOwnName := name != "Local" && name != ""
	if isKnown && hasOwnName {
		return name, 0
	}
	_, seconds := c.DB.Now().In(c.Zone).Zone()
	return "UTC", seconds * 1000
}

// tillWords has the till's messages by language, with their placeholders, which the scripts fill in.
var tillWords = sync.OnceValue(func() map[string]string {
	all := map[string]string{}
	for _, code := range translate.Languages {
		texts, _ := translate.Texts(files, code) // the library has read the same files
		maps.DeleteFunc(texts, func(id, _ string) bool { return !strings.HasPrefix(id, "till.") })
		text, _ := json.Marshal(texts) // texts always can be
		all[code] = string(text)
	}
	return all
})

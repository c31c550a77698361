package console

import (
	"encoding/json"
	"maps"
	"net/http"
	"strings"
	"sync"
	"time"

	"comanda/handlers/access"
	"comanda/schema/till"
	"comanda/schema/translate"
	"comanda/store"
)

// tillRoutes are the pages of a cashier. Their scripts, static/till*.js, act through the public API alone.
func (c *Console) tillRoutes() []access.Route {
	page := func(path, name, title string) access.Route {
		return c.route(http.MethodGet, path, access.TillView, func(v *visit) error { return c.tillPage(v, name, title) })
	}
	return []access.Route{
		page("/till", "till", "till.title"),
		page("/till/return", "till_return", "till_return.title"),
		page("/till/drawer", "till_drawer", "till_drawer.title"),
	}
}

// tillSheet is what the scripts of the till's pages begin with.
type tillSheet struct {
	Currency till.Currency // "" while the shop has no article
	Words    string        // JSON
	Zone     string        // the shop's, by its name; the machine's own has none, and is UTC with an Offset
	Offset   int           // in milliseconds
}

func (c *Console) tillPage(v *visit, name, title string) error {
	if loss, looking := c.opt.Recovery.State(); loss != nil && !looking {
		return refusal{http.StatusServiceUnavailable, "loss.no_till", ""}
	}
	s := tillSheet{Words: tillWords()[v.lang.code], Zone: c.opt.Zone.String()}
	if _, err := time.LoadLocation(s.Zone); err != nil || s.Zone == "Local" || s.Zone == "" {
		_, seconds := c.opt.DB.Now().In(c.opt.Zone).Zone()
		s.Zone, s.Offset = "UTC", seconds*1000
	}
	err := v.view(func(tx *store.Tx) (err error) {
		s.Currency, err = tx.ArticlesCurrency()
		return err
	})
	if err != nil {
		return err
	}
	return v.show(http.StatusOK, name, sheet{Title: v.lang.say(title), Body: s})
}

// tillWords has the till's messages by language, with their placeholders, which the scripts fill in.
var tillWords = sync.OnceValue(func() map[string]string {
	all := map[string]string{}
	for _, code := range languages {
		texts, _ := translate.Texts(embedded, code) // readLanguages has read the same files
		maps.DeleteFunc(texts, func(id, _ string) bool { return !strings.HasPrefix(id, "till.") })
		text, _ := json.Marshal(texts) // texts always can be
		all[code] = string(text)
	}
	return all
})

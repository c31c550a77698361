package till

import (
	"encoding/json"
	"maps"
	"net/http"
	"strings"
	"sync"
	"time"

	"comanda/handlers/console/internal/page"
	"comanda/schema/till"
	"comanda/schema/translate"
	"comanda/store"
)

// tillSheet is what the scripts of the till's pages begin with.
type tillSheet struct {
	Currency till.Currency // "" while the shop has no article
	Words    string        // JSON
	Zone     string        // the shop's, by its name; the machine's own has none, and is UTC with an Offset
	Offset   int           // in milliseconds
}

func (c *Pages) tillPage(v *page.Visit, name, title string) error {
	if loss, looking := c.Recovery.State(); loss != nil && !looking {
		return page.Refusal{Status: http.StatusServiceUnavailable, Word: "loss.no_till"}
	}
	s := tillSheet{Words: tillWords()[v.Lang.Code], Zone: c.Zone.String()}
	if _, err := time.LoadLocation(s.Zone); err != nil || s.Zone == "Local" || s.Zone == "" {
		_, seconds := c.DB.Now().In(c.Zone).Zone()
		s.Zone, s.Offset = "UTC", seconds*1000
	}
	err := v.View(func(tx *store.Tx) (err error) {
		s.Currency, err = tx.ArticlesCurrency()
		return err
	})
	if err != nil {
		return err
	}
	return v.Show(http.StatusOK, name, page.Sheet{Title: v.Lang.Say(title), Body: s})
}

// tillWords has the till's messages by language, with their placeholders, which the scripts fill in.
var tillWords = sync.OnceValue(func() map[string]string {
	all := map[string]string{}
	for _, code := range page.Languages {
		texts, _ := translate.Texts(files, code) // the library has read the same files
		maps.DeleteFunc(texts, func(id, _ string) bool { return !strings.HasPrefix(id, "till.") })
		text, _ := json.Marshal(texts) // texts always can be
		all[code] = string(text)
	}
	return all
})

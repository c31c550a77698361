package console

import (
	"cmp"
	"crypto/rand"
	"net/http"
	"net/url"
	"slices"
	"sync"

	"comanda/handlers/access"
)

const (
	flashCookie  = "comanda_done"
	flashSeconds = 60
	mostFlashes  = 64
)

// flash is the word after an act. The page that the act redirects to shows it once.
type flash struct {
	Text     string
	Warn     bool     // the act was not done, or only in part
	Notes    []string // further sentences
	Releases *releases
	Undo     *undo
	Next     string // the confirmation of further matches, or ""
	key      string
	reader   string // the account that acted
}

// undo is the form behind the button that takes an act back. Its handler must check that nothing has left since.
type undo struct {
	Path   string
	Fields url.Values
}

// flashes keeps the words that are not shown yet. The browser holds only a key, so no link or cookie can put a
// sentence or a button on a page.
type flashes struct {
	mu  sync.Mutex
	all []*flash
}

// done redirects after an act, to a page that shows text and, if one is given, an undo button.
func (v *visit) done(path, text string, back ...undo) error {
	f := &flash{Text: text}
	if len(back) > 0 {
		f.Undo = &back[0]
	}
	return v.tell(path, f)
}

// tell is done for a word with more parts.
func (v *visit) tell(path string, f *flash) error {
	f.key, f.reader = rand.Text(), cmp.Or(f.reader, access.VisitorOf(v.Context).Account)
	kept := &v.console.opt.Memory.flashes
	kept.mu.Lock()
	kept.all = append(slices.Delete(kept.all, 0, max(0, len(kept.all)+1-mostFlashes)), f)
	kept.mu.Unlock()
	v.SetCookie(&http.Cookie{Name: flashCookie, Value: f.key, Path: "/", MaxAge: flashSeconds, HttpOnly: true, SameSite: http.SameSiteStrictMode})
	return v.back(path)
}

// takeFlash returns the word for this visitor and forgets it; nil if there is none.
func (v *visit) takeFlash() *flash {
	cookie, err := v.Cookie(flashCookie)
	if err != nil || v.Request().Method != http.MethodGet {
		return nil
	}
	kept, reader := &v.console.opt.Memory.flashes, access.VisitorOf(v.Context).Account
	kept.mu.Lock()
	defer kept.mu.Unlock()
	i := slices.IndexFunc(kept.all, func(f *flash) bool { return f.key == cookie.Value && f.reader == reader })
	if i < 0 {
		return nil
	}
	f := kept.all[i]
	kept.all = slices.Delete(kept.all, i, i+1)
	return f
}

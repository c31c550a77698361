package page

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

// Flash is the word after an act. The page that the act redirects to shows it once.
type Flash struct {
	Text     string
	Warn     bool     // the act was not done, or only in part
	Notes    []string // further sentences
	Releases *Releases
	Undo     *Undo
	Next     string // the confirmation of further matches, or ""
	key      string
	Reader   string // the account that acted

	EndsLogin bool // the act has ended the visitor's login, so the login page shows the word
}

// Undo is the form behind the button that takes an act back. Its handler must check that nothing has left since.
type Undo struct {
	Path   string
	Fields url.Values
}

// flashes keeps the words that are not shown yet. The browser holds only a key, so no link or cookie can put a
// sentence or a button on a page.
type flashes struct {
	mu  sync.Mutex
	all []*Flash
}

// Done redirects after an act, to a page that shows text and, if one is given, an undo button.
func (v *Visit) Done(path, text string, back ...Undo) error {
	f := &Flash{Text: text}
	if len(back) > 0 {
		f.Undo = &back[0]
	}
	return v.Tell(path, f)
}

// Tell is done for a word with more parts.
func (v *Visit) Tell(path string, f *Flash) error {
	f.key, f.Reader = rand.Text(), cmp.Or(f.Reader, access.VisitorOf(v.Context).Account)
	if f.EndsLogin {
		f.Reader = ""
	}
	kept := &v.Site.Memory.flashes
	kept.mu.Lock()
	kept.all = append(slices.Delete(kept.all, 0, max(0, len(kept.all)+1-mostFlashes)), f)
	kept.mu.Unlock()
	v.SetCookie(&http.Cookie{Name: flashCookie, Value: f.key, Path: "/", MaxAge: flashSeconds, HttpOnly: true, SameSite: http.SameSiteStrictMode})
	return v.Back(path)
}

// HasFlash reports whether a word waits for this visitor. Another Tell would take its place.
func (v *Visit) HasFlash() bool {
	kept := &v.Site.Memory.flashes
	kept.mu.Lock()
	defer kept.mu.Unlock()
	return v.indexOfFlash(kept.all) >= 0
}

// takeFlash returns the word for this visitor and forgets it; nil if there is none.
func (v *Visit) takeFlash() *Flash {
	kept := &v.Site.Memory.flashes
	kept.mu.Lock()
	defer kept.mu.Unlock()
	i := v.indexOfFlash(kept.all)
	if i < 0 {
		return nil
	}
	f := kept.all[i]
	kept.all = slices.Delete(kept.all, i, i+1)
	return f
}

// indexOfFlash is -1 if none is for this request.
func (v *Visit) indexOfFlash(all []*Flash) int {
	if v.Request().Method != http.MethodGet {
		return -1
	}
	cookie, err := v.Cookie(flashCookie)
	if err != nil {
		return -1
	}
	reader := access.VisitorOf(v.Context).Account
	return slices.IndexFunc(all, func(f *Flash) bool { return f.key == cookie.Value && f.Reader == reader })
}

// Package settingspage is the one page that a shop has while its settings are damaged. The console can't be served then,
// since the settings say which database to open and who must log in.
//
// The page opens no database, and tells a stranger only the time of a backup. Its one act puts the settings of a whole backup
// back, for the recovery key that is kept beside them. Every other request gets 503.
package settingspage

import (
	"context"
	"embed"
	"errors"
	"html/template"
	"io"
	"log/slog"
	"net/http"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"comanda/handlers/access"
	"comanda/handlers/ops/recovery"
	"comanda/handlers/ops/whole"
	"comanda/handlers/settings"
	"comanda/schema/translate"
	"comanda/store/wake"
)

//go:embed page.html words
var files embed.FS

const (
	lookEvery     = 5 * time.Second // at the file, and for the stick
	mostKeyText   = 64 << 10
	longestUpload = 30 * time.Minute // for a visitor who has given the key
	timeLayout    = "2006-01-02 15:04 MST"
)

// Page is an http.Handler.
type Page struct {
	damaged *recovery.DamagedSettings
	line    settings.CommandLine
	log     *slog.Logger
	layout  *template.Template

	backup  atomic.Pointer[recovery.Found] // on the stick, or nil
	putting sync.Mutex
}

// New makes the page for the settings of a command line.
func New(damaged *recovery.DamagedSettings, line settings.CommandLine, log *slog.Logger) *Page {
	return &Page{damaged: damaged, line: line, log: log, layout: template.Must(template.ParseFS(files, "page.html"))}
}

// Watch looks for the stick, so that no request has to. It returns when the settings can be read, or ctx ends.
func (p *Page) Watch(ctx context.Context) {
	for p.damaged.IsStillDamaged() {
		found := p.damaged.FindBackup(ctx)
		before := p.backup.Swap(found)
		if found != nil && before == nil {
			p.log.Info((&recovery.UnreadSettings{File: p.damaged.File, Backup: found}).String())
		}
		if wake.Sleep(ctx, lookEvery) != nil {
			return
		}
	}
}

// view is the data of the page's template.
type view struct {
	Language string
	Words    map[string]string
	IsDone   bool
	Fault    string // of the last try, or ""
	HasKey   bool
	NeedsTLS bool   // no key is taken from this visitor, so the page has no form
	MadeAt   string // of the stick's backup, or of the one that was used; "" without one
}

func (p *Page) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	header := w.Header()
	header.Set("Cache-Control", "no-store")
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; form-action 'self'; frame-ancestors 'none'")
	header.Set("Retry-After", "60")
	if !strings.HasPrefix(r.Header.Get("Accept"), "text/html") {
		http.Error(w, "comanda's settings are damaged, so nothing can be read or kept now; its first page says what to do", http.StatusServiceUnavailable)
		return
	}
	v := view{Language: languageOf(r), HasKey: p.damaged.HasKey()}
	v.Words, _ = translate.Texts(files, v.Language) // they are embedded
	if found := p.backup.Load(); found != nil {
		v.MadeAt = found.MadeAt.Local().Format(timeLayout)
	}
	status := http.StatusServiceUnavailable
	if !access.TakesPassword(r) { // the recovery key opens every backup
		v.NeedsTLS = true
	} else if r.Method == http.MethodPost && r.URL.Path == "/restore" {
		status = p.act(w, r, &v)
	}
	header.Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	_ = p.layout.Execute(w, v) // it fails only if the visitor has left
}

// languageOf goes by the page's own link, or else by the browser's first choice.
func languageOf(r *http.Request) string {
	wanted := r.URL.Query().Get("lang")
	if wanted == "" {
		wanted = r.Header.Get("Accept-Language")
	}
	if strings.HasPrefix(wanted, "es") {
		return "es"
	}
	return "en"
}

// act answers the form in v, and returns the status.
func (p *Page) act(w http.ResponseWriter, r *http.Request, v *view) int {
	madeAt, err := p.putBack(w, r)
	_, _ = io.Copy(io.Discard, r.Body) // a browser shows no answer before it has sent all
	if errors.Is(err, recovery.ErrNotOwner) {
		v.Fault = v.Words["wrong_key"]
		return http.StatusForbidden
	}
	if err != nil {
		p.log.Warn("the settings were not put back", "error", err)
		v.Fault = v.Words[faultOf(err)]
		return http.StatusConflict
	}
	p.log.Info("the settings were put back from a backup", "made_at", madeAt)
	v.IsDone = true
	v.MadeAt = madeAt.Local().Format(timeLayout)
	return http.StatusOK
}

var errNoBackup = errors.New("no backup was uploaded, and the stick has none")

func faultOf(err error) string {
	switch {
	case errors.Is(err, errNoBackup):
		return "no_backup"
	case errors.Is(err, recovery.ErrBack):
		return "back"
	case errors.Is(err, recovery.ErrNotWritten):
		return "not_written"
	case errors.Is(err, recovery.ErrUnfitSettings), errors.Is(err, whole.ErrNoSettings):
		return "unfit"
	}
	return "not_opened"
}

// putBack uses the uploaded backup, or else the stick's.
func (p *Page) putBack(w http.ResponseWriter, r *http.Request) (madeAt time.Time, err error) {
	key, backup := readForm(r)
	if !p.damaged.IsOwnersKey(key) { // before the visitor gets more time, or the stick is read
		return madeAt, recovery.ErrNotOwner
	}
	connection := http.NewResponseController(w)
	deadline := time.Now().Add(longestUpload)
	_ = connection.SetReadDeadline(deadline) // a connection without deadlines has none to move
	_ = connection.SetWriteDeadline(deadline)
	if backup == nil {
		found := p.backup.Load()
		if found == nil {
			return madeAt, errNoBackup
		}
		onStick, err := os.Open(found.Path)
		if err != nil {
			return madeAt, errors.Join(errNoBackup, err)
		}
		defer onStick.Close()
		backup = onStick
	}
	p.putting.Lock()
	defer p.putting.Unlock()
	return p.damaged.PutBack(r.Context(), p.line, backup, key)
}

// readForm joins the typed key and the key's file, which come before the upload. upload is nil without one.
func readForm(r *http.Request) (key string, upload io.Reader) {
	parts, err := r.MultipartReader()
	if err != nil {
		return "", nil
	}
	const fields = 3
	for range fields {
		part, err := parts.NextPart()
		if err != nil {
			break
		}
		if part.FormName() == "file" && part.FileName() != "" {
			return key, part
		}
		text, _ := io.ReadAll(io.LimitReader(part, mostKeyText)) // a part that is cut holds no key
		key += "\n" + string(text)
	}
	return key, nil
}

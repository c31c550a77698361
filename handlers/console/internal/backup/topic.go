// Package backup has the backups, the restore, and the steps that follow one.
package backup

import (
	"embed"
	"html/template"
	"net/http"
	"net/url"
	"sync/atomic"

	"comanda/handlers/access"
	"comanda/handlers/console/internal/page"
	"comanda/handlers/console/internal/settings"
	"comanda/handlers/ops/offsite"
	"comanda/handlers/ops/whole"
	"comanda/handlers/settings/setup"
)

//go:embed templates words static
var files embed.FS

// Topic is the templates, texts and static files of these pages.
var Topic = &page.Topic{Name: "backup", Files: files, Imports: []*page.Topic{settings.Topic}, Funcs: funcs}

// Pages has what these pages need. console.Options documents the fields of the same name.
type Pages struct {
	*page.Site
	Backups Backups
	Keeper  *whole.Keeper
	Offsite *offsite.Uploader
	Setup   *setup.Editor
	// ReadAccountChange reads the form of a new user, as the settings do.
	ReadAccountChange func(*page.Visit, url.Values) (settings.AccountChange, error)

	shownKey atomic.Pointer[string] // the public half of a recovery key that is not in force yet
	session  bucketSession
}

// Routes lists the pages with their access levels.
func (c *Pages) Routes() []access.Route {
	return []access.Route{
		c.Get(page.BackupsPath, c.backups),
		c.Post("/backup", c.backUp),
		c.Post("/backups/key", c.onFile(c.showKey)),
		c.Post("/backups/key/kept", c.onFile(c.keyIsKept)),
		c.Post("/backups/download", c.onFile(c.download)),
		c.Post("/backups/stick", c.onFile(c.changeStick)),
		c.Form(offsitePath, c.withBuckets(c.offsiteForm)),
		c.Post(offsitePath, c.withBuckets(c.changeOffsite)),

		c.Form("/restore", c.RestorePage),
		c.Form(InterimPath, c.interim),
		c.Post("/restore", c.atDesk(c.openBackup)),
		c.Post("/restore/act", c.atDesk(c.actOnBackup)),
		c.Post("/restore/adopt", c.adopt),
		c.Post("/restore/copy", c.confirmCopy),
		c.Form(bucketPath, c.withBuckets(c.atDesk(c.bucketPage))),
		c.Post(bucketPath, c.withBuckets(c.atDesk(c.findBackups))),
		c.Post(bucketPath+"/act", c.withBuckets(c.atDesk(c.actOnBucket))),
		c.Post("/restore/caught-up", c.catchUp),
		c.Post("/restore/step", c.tickStep),
	}
}

// onFile refuses an act on PostgreSQL, which has no whole backups.
func (c *Pages) onFile(act func(*page.Visit) error) func(*page.Visit) error {
	return func(v *page.Visit) error {
		if c.Keeper == nil {
			return page.Refusal{Status: http.StatusConflict, Word: "backup.server"}
		}
		return act(v)
	}
}

// funcs build the view of the part that the first page and Attention show.
func funcs(l *page.Language) template.FuncMap {
	return template.FuncMap{
		"missingTargetViews": func(missing []settings.MissingTarget) []missingTargetView {
			return newMissingTargetViews(l, missing)
		},
	}
}

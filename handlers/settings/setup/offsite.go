package setup

import (
	"context"
	"crypto/rand"
	"path/filepath"
	"strings"

	"comanda/handlers/settings/config"
)

const offsiteTable = "offsite"

// SetOffsite saves the bucket of the off-site backups, or removes it if to has no URL. The secret is always given anew, so
// a stored one never goes to another address. SecretFile and InsecureHTTP of to are ignored. The error is a *Refusal.
func (e *Editor) SetOffsite(ctx context.Context, to config.Offsite, secret string) (Result, error) {
	return e.change(ctx, func(text string, doc document) (d *draft, err error) {
		d = &draft{table: doc.table(offsiteTable), removes: to.URL == "", untested: true} // the caller tests it by an upload
		if d.removes {
			d.after, err = d.table.remove(text)
			return d, err
		}
		d.set("url", to.URL)
		d.set("bucket", to.Bucket)
		d.set("region", to.Region)
		d.set("key-id", to.KeyID)
		name := offsiteTable + "-" + strings.ToLower(rand.Text()[:8]) + ".secret"
		d.files = []SecretFile{{"secret", filepath.Join(filepath.Dir(e.opt.Path), name), secret + "\n"}}
		d.set("secret-file", name)
		d.after, err = d.table.edit(text, d.assignments)
		return d, err
	})
}

package settings

import (
	"comanda/handlers/access/secret"
	"comanda/handlers/settings/config"
)

// addOffsite only warns of a secret that can't be read: a shop must sell without its off-site backups too.
func (to *ServeConfig) addOffsite(o config.Offsite) error {
	to.Offsite = o
	if o.SecretFile == "" {
		return nil
	}
	if _, err := secret.Read(o.SecretFile); err != nil {
		to.Warnings = append(to.Warnings, "no backup is uploaded, because of secret-file in [offsite]: "+err.Error())
	}
	return NeedsFile(to.DB, "[offsite]", "leave it out, and back the database up with pg_dump")
}

package settings

import (
	"net/url"

	"comanda/handlers/console/internal/page"
	"comanda/store/outbox"
)

// MissingTarget is a real target of a restored file whose settings were lost.
type MissingTarget struct {
	Name, Host string
	HasForm    bool
}

// ReadMissing lists the targets that the owner has to connect again after a restore.
func (c *Pages) ReadMissing(tx *outbox.Tx) (all []MissingTarget, err error) {
	if lacks, err := tx.LacksSettings(); !lacks || c.Missing == nil {
		return nil, err
	}
	names, err := c.Missing(tx)
	for _, name := range names {
		t, err := tx.Target(name)
		if err != nil {
			return nil, err
		}
		m := MissingTarget{Name: name, HasForm: c.Setup != nil && page.PartyOf(name) != "other"}
		if u, err := url.Parse(t.Address); err == nil {
			m.Host = u.Host
		}
		all = append(all, m)
	}
	return all, err
}

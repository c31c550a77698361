package setup

import (
	"net/url"
	"strings"

	"comanda/handlers/shop/source"
)

// A new target may share the address and the key of a source of the same vendor, so that nobody types them twice.

var keyFiles = []string{"token-file", "client-file"}

// lends reports whether a source has a key, and an address that may be shown.
func (t table) lends() bool {
	return t.values["token-file"]+t.values["client-file"] != "" && !holdsSecret(Source, "url", t.values["url"])
}

// findLender looks for such a source, and lets the form do without what that has.
func (f *Form) findLender(d document) {
	if f.Exists || f.State != Managed || f.Preset == "" {
		return
	}
	for _, t := range d.tables(Source) {
		if source.PresetName(t.values["preset"]) == source.PresetName(f.Preset) && t.lends() {
			f.Lender, f.lender = t.name, t
			break
		}
	}
	for i, field := range f.Fields {
		switch {
		case f.Lender == "":
		case field.Type == typeSecret:
			f.Fields[i].Required, f.Fields[i].Rare = false, true
		case field.Key == "url":
			f.Fields[i].Value = f.lender.values["url"]
		}
	}
}

// borrow names the lender's key if none was typed. The key goes to the lender's address alone.
func (d *draft) borrow(f *Form, inputs url.Values) error {
	if f.Lender == "" || len(d.files) > 0 {
		return nil
	}
	if strings.TrimSpace(inputs.Get("url")) != f.lender.values["url"] {
		return &Refusal{Code: "moved", Key: "token"}
	}
	for _, key := range keyFiles {
		d.set(key, f.lender.values[key])
	}
	return nil
}

package setup

import (
	"cmp"
	"context"
	"maps"
	"net/url"
	"slices"
	"strings"

	"comanda/handlers/settings/target"
)

// Overview is the file as it stands, without secrets.
type Overview struct {
	File
	Pending            bool // the file differs from the one that the server started with
	Sources, Targets   []Entry
	Alerts             Entry
	Senders            []Override // sources that flags give
	Problems, Warnings []string   // of the next start, in English
	Why                error      // Problems for translate.Lines, or nil
}

// Entry is one table in the overview.
type Entry struct {
	Ref
	Host      string // "" without an address
	Trial     bool
	ByList    bool // a source without a webhook
	Limited   bool // a gateway that names a limit of refunds
	Pending   bool
	Overrides []Override
}

// Overview lists the tables, and checks the file.
func (e *Editor) Overview(ctx context.Context) Overview {
	file, d, err := e.read()
	o := Overview{File: file, Pending: file.text != string(e.opt.Started) && (file.text != newFile || len(e.opt.Started) > 0)}
	if why, unread := err.(*Refusal); unread {
		o.Problems, o.Why = why.Says, why.Why
		return o
	}
	if o.Warnings, err = e.opt.Next.Check(ctx, []byte(file.text)); err != nil {
		o.Problems, o.Why = sentences(err), err
	}
	e.list(&o, d)
	return o
}

// Running lists the tables that the server runs with. It opens no file.
func (e *Editor) Running() (o Overview) {
	e.list(&o, e.started())
	return o
}

func (e *Editor) list(o *Overview, d document) {
	for _, kind := range e.kinds() {
		for _, t := range d.tables(kind) {
			switch entry := e.entry(t); kind {
			case Source:
				if t.values["tickets"] == "" { // a source with tickets is no shop, and has no form
					o.Sources = append(o.Sources, entry)
				}
			case Alert:
				o.Alerts = entry
			default:
				o.Targets = append(o.Targets, entry)
			}
		}
	}
	if senders, given := e.opt.Overrides[Source]; given {
		o.Senders = []Override{senders}
	}
}

func (e *Editor) entry(t table) Entry {
	before, _ := e.started().find(t.kind, t.name) // a new table has no values there
	entry := Entry{Ref: Ref{t.kind, t.name, t.values["preset"]}, Trial: t.values["trial"] == "true", Pending: !maps.Equal(before.withDefaults(), t.withDefaults())}
	entry.ByList = t.kind == Source && t.values["secret-file"] == "" && t.values["signature"] != "none"
	entry.Limited = t.values["limit"]+e.opt.Overrides[t.kind+"-limit"].By != ""
	preset, _ := target.Merged(t.kind, map[string]any{"preset": entry.Preset}) // a table may have none
	entry.Host = host(cmp.Or(e.opt.Overrides[t.kind+"-url"].Value, t.values["url"], plain(preset["url"])))
	if fromEnv, is := t.urlFromEnv(); is {
		entry.Host = fromEnv.Value
		entry.Overrides = append(entry.Overrides, fromEnv)
	}
	for _, name := range slices.Sorted(maps.Keys(e.opt.Overrides)) {
		if strings.HasPrefix(name, t.kind+"-") {
			entry.Overrides = append(entry.Overrides, e.opt.Overrides[name])
		}
	}
	return entry
}

// host is the part of an address that holds no secret.
func host(address string) string {
	if u, err := url.Parse(address); err == nil && (u.Host != "" || address == "") {
		return u.Host
	}
	return "…"
}

package cli

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"comanda/handlers/ops/whole"
	"comanda/handlers/settings"
	"comanda/handlers/shop/receipt"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/retain"
	"comanda/store/shop"
)

type forgetCmd struct {
	Customer string   `arg:"" help:"The customer's id, or a guest's e-mail address. The id of a connected shop's customer begins with its source, as in shop/207."`
	SameAs   []string `env:"-" sep:"none" placeholder:"ID" help:"Another id of the same person, such as a gateway's. A ticket or run is not kept for naming it. Repeat the flag for several."`
	Yes      bool     `env:"-" help:"Really do it. Without this flag you see a preview, and a terminal asks."`
	fileFlag
	jsonFlag
}

// Run removes one customer's personal data.
func (c *forgetCmd) Run(s *session) error {
	if c.Customer == "" || c.Customer == shop.Forgotten {
		return settings.Usage(errors.New("name a customer's id, as `comanda order show` prints it, or a guest's e-mail address"))
	}
	return s.withFile(c.DB, func(db *store.DB) error {
		if !c.Yes {
			if err := c.confirm(s, db); err != nil {
				return err
			}
		}
		e, err := db.Retention.Erase(s.ctx, c.Customer, who(), receipt.Seal, c.SameAs...)
		if err != nil {
			return unfinished(err)
		}
		const isPreview = false
		return c.print(s, db, e, isPreview)
	})
}

// confirm prints the preview, and returns an error unless a person at a terminal agrees to it.
func (c *forgetCmd) confirm(s *session, db *store.DB) error {
	shown, err := db.Retention.PreviewErase(s.ctx, c.Customer, receipt.Seal, c.SameAs...)
	if err != nil {
		return err
	}
	const isPreview = true
	if err := c.print(s, db, shown, isPreview); err != nil {
		return err
	}
	if c.JSON || !s.canAsk() {
		return errPreview
	}
	if _, err := s.out.WriteTo(s.program.Stderr); err != nil { // with the question, also if the output goes to a file
		return err
	}
	if !s.agrees("Erase this? It can't be undone.") {
		return errors.New("nothing was done")
	}
	now, err := db.Retention.PreviewErase(s.ctx, c.Customer, receipt.Seal, c.SameAs...)
	if err != nil {
		return err
	}
	now.Remnants = shown.Remnants // a backup may have begun or ended
	if !reflect.DeepEqual(now, shown) {
		return errors.New("nothing was done, since the customer's data has changed after the preview: run the command again")
	}
	return nil
}

// print shows a preview or the result. It returns an error if there is nothing to erase.
func (c *forgetCmd) print(s *session, db *store.DB, e retain.Erasure, isPreview bool) error {
	e.Remnants = slices.Concat(e.Remnants, c.outside(s, db))
	isEmpty := e.ForgetReport == (retain.ForgetReport{})
	if isEmpty && len(e.Kept) == 0 {
		return c.unknown(db, e.Remnants)
	}
	answer := struct {
		retain.Erasure
		Preview      bool     `json:"preview"`
		EarlierFiles []string `json:"earlier_files"`
	}{e, isPreview, append([]string{}, db.Backups.EarlierFiles()...)}
	text := forgotten(e, isPreview)
	err := s.told(c.JSON, answer, text, func(row func(...string)) {
		if isPreview {
			listSome(row, "orders:", e.OrderIDs, func(id string) []string { return []string{"  " + id} })
			listSome(row, "runs and tickets that name the customer:", e.Named, matchCells)
		}
		listSome(row, "matched by the aggregate alone, which may be another's number:", e.ByAggregate, matchCells)
		listSome(row, "kept for another customer; if an id is the same person's, give it with --same-as:", e.Kept, matchCells)
		if isPreview {
			return
		}
		row("not cleared, and may still hold this customer:")
		for _, one := range e.Remnants {
			row("  "+one.Kind, one.Where+": "+one.Todo)
		}
	})
	if err != nil {
		return err
	}
	if isEmpty {
		return fmt.Errorf("nothing was done, since all that matches %s belongs to another customer", c.Customer)
	}
	return nil
}

// listSome writes the first rows of a list under a heading, or nothing for an empty list.
func listSome[T any](row func(...string), heading string, list []T, cells func(T) []string) {
	const most = 20
	if len(list) == 0 {
		return
	}
	row(heading)
	for _, one := range list[:min(len(list), most)] {
		row(cells(one)...)
	}
	if len(list) > most {
		row(fmt.Sprintf("  and %d more: --json lists them all", len(list)-most))
	}
}

func matchCells(m retain.Match) []string {
	const mostIDs = 5
	kind := "ticket"
	if m.IsRun {
		kind = "run"
	}
	cells := []string{fmt.Sprintf("  %s %d", kind, m.ID), m.Type, m.Key}
	if len(m.Others) > 0 {
		cells = append(cells, "customer "+strings.Join(m.Others[:min(len(m.Others), mostIDs)], ", "))
	}
	return cells
}

func forgotten(r retain.Erasure, isPreview bool) string {
	lead, resumed := "forgotten", "; the run that was interrupted is finished"
	if isPreview {
		lead, resumed = "would forget "+r.CustomerID, "; it would finish the run that was interrupted"
	}
	text := fmt.Sprintf("%s: orders %d, other messages %d, refused bodies %d, credit limits %d", lead, r.Orders, r.Deliveries, r.Refused, r.Limits)
	if r.Tickets > 0 {
		text += fmt.Sprintf(", other tickets %d", r.Tickets)
	}
	if r.Name || r.Entries > 0 {
		text += fmt.Sprintf(", account entries %d, and any name", r.Entries)
	}
	if r.Resumed {
		text += resumed
	}
	return text
}

func (c *forgetCmd) unknown(database *store.DB, remnants []retain.Remnant) error {
	elsewhere := append([]string{"logs and earlier backups"}, database.Backups.EarlierFiles()...)
	if kept := database.Retention.BeyondErasing(); kept != "" {
		elsewhere = append(elsewhere, kept)
	}
	for _, one := range remnants {
		if one.Kind == "application" {
			elsewhere = append(elsewhere, "the application's "+one.Where)
		}
	}
	return fmt.Errorf("there is no customer %s in %s, or no longer: check --db, and the id, which for a shop's customer begins with its source, as in shop/207 (`comanda order find` shows it); these were not searched: %s",
		c.Customer, db.Redact(c.DB), strings.Join(elsewhere, ", "))
}

const renew = "make a new backup, and delete the older ones"

// outside lists the copies that the store does not know of.
func (c *forgetCmd) outside(s *session, database *store.DB) (all []retain.Remnant) {
	if !db.IsURL(c.DB) {
		scheduled := "in --backup-dir, if the server has one, and wherever `comanda backup` has written one"
		if server, _, _ := s.asServer(c.fileFlag); server.Backup.Dir != "" { // faulty settings are no reason to say nothing
			scheduled = "in " + server.Backup.Dir + ", and wherever `comanda backup` has written one"
		}
		all = append(all, retain.Remnant{Kind: "backups", Where: scheduled, Todo: renew})
		for _, where := range wholeBackups(s, database) {
			all = append(all, retain.Remnant{Kind: "whole backups", Where: where, Todo: renew})
		}
	}
	return append(all, retain.Remnant{Kind: "downloads", Where: "exported lists, saved messages and printed paper", Todo: "delete those that name the customer"},
		retain.Remnant{Kind: "logs", Where: "the server's log, and alerts that were sent", Todo: "they may name the customer's id and orders"})
}

// wholeBackups says where they went. A restored file does not know of the backup that it came from, or of later ones.
func wholeBackups(s *session, db *store.DB) (places []string) {
	var folders, downloads []string
	_ = db.View(s.ctx, func(tx *outbox.Tx) (err error) { folders, downloads, err = whole.Copies(tx); return err }) // the last place stands for all
	for _, folder := range folders {
		places = append(places, "in "+folder)
	}
	if n := len(downloads); n > 0 {
		places = append(places, plural(n, "download")+" from the console, the last as "+downloads[n-1])
	}
	return append(places, "any others on a stick, or downloaded from the console")
}

package cli

import (
	"errors"
	"fmt"
	"strings"

	"comanda/handlers/internal/ops/whole"
	"comanda/handlers/receipt"
	"comanda/store"
)

type forgetCmd struct {
	Customer string `arg:"" help:"The customer's id, or a guest's e-mail address. The id of a connected shop's customer begins with its source, as in shop/207."`
	fileFlag
	jsonFlag
}

// Run removes one customer's personal data.
func (c *forgetCmd) Run(s *session) error {
	if c.Customer == "" || c.Customer == store.Forgotten {
		return Usage(errors.New("name a customer's id, as `comanda order show` prints it, or a guest's e-mail address"))
	}
	return s.withFile(c.DB, func(db *store.DB) error {
		r, err := db.Erase(s.ctx, c.Customer, who(), receipt.Seal)
		if err != nil {
			return unfinished(err)
		}
		r.Remnants = append(r.Remnants, c.outside(s, db)...)
		if r.ForgetReport == (store.ForgetReport{}) {
			return c.unknown(db, r.Remnants)
		}
		answer := struct {
			store.Erasure
			EarlierFiles []string `json:"earlier_files"`
		}{r, append([]string{}, db.EarlierFiles()...)}
		return s.told(c.JSON, answer, forgotten(r.ForgetReport), func(row func(...string)) {
			row("not cleared, and may still hold this customer:")
			for _, one := range r.Remnants {
				row("  "+one.Kind, one.Where+": "+one.Todo)
			}
		})
	})
}

func forgotten(r store.ForgetReport) string {
	text := fmt.Sprintf("forgotten: orders %d, other messages %d, refused bodies %d, credit limits %d", r.Orders, r.Deliveries, r.Refused, r.Limits)
	if r.Tickets > 0 {
		text += fmt.Sprintf(", other tickets %d", r.Tickets)
	}
	if r.Name || r.Entries > 0 {
		text += fmt.Sprintf(", account entries %d, and any name", r.Entries)
	}
	if r.Resumed {
		text += "; the run that was interrupted is finished"
	}
	return text
}

func (c *forgetCmd) unknown(db *store.DB, remnants []store.Remnant) error {
	elsewhere := append([]string{"logs and earlier backups"}, db.EarlierFiles()...)
	if kept := db.BeyondErasing(); kept != "" {
		elsewhere = append(elsewhere, kept)
	}
	for _, one := range remnants {
		if one.Kind == "application" {
			elsewhere = append(elsewhere, "the application's "+one.Where)
		}
	}
	return fmt.Errorf("there is no customer %s in %s, or no longer: check --db, and the id, which for a shop's customer begins with its source, as in shop/207 (`comanda order find` shows it); these were not searched: %s",
		c.Customer, store.Redact(c.DB), strings.Join(elsewhere, ", "))
}

const renew = "make a new backup, and delete the older ones"

// outside lists the copies that the store does not know of.
func (c *forgetCmd) outside(s *session, db *store.DB) (all []store.Remnant) {
	if !store.IsURL(c.DB) {
		scheduled := "in --backup-dir, if the server has one, and wherever `comanda backup` has written one"
		if server, _, _ := s.asServer(c.fileFlag); server.Backup.Dir != "" { // faulty settings are no reason to say nothing
			scheduled = "in " + server.Backup.Dir + ", and wherever `comanda backup` has written one"
		}
		all = append(all, store.Remnant{Kind: "backups", Where: scheduled, Todo: renew})
		for _, where := range wholeBackups(s, db) {
			all = append(all, store.Remnant{Kind: "whole backups", Where: where, Todo: renew})
		}
	}
	return append(all, store.Remnant{Kind: "downloads", Where: "exported lists, saved messages and printed paper", Todo: "delete those that name the customer"},
		store.Remnant{Kind: "logs", Where: "the server's log, and alerts that were sent", Todo: "they may name the customer's id and orders"})
}

// wholeBackups says where they went. A restored file does not know of the backup that it came from, or of later ones.
func wholeBackups(s *session, db *store.DB) (places []string) {
	var folders, downloads []string
	_ = db.View(s.ctx, func(tx *store.Tx) (err error) { folders, downloads, err = whole.Copies(tx); return err }) // the last place stands for all
	for _, folder := range folders {
		places = append(places, "in "+folder)
	}
	if n := len(downloads); n > 0 {
		places = append(places, plural(n, "download")+" from the console, the last as "+downloads[n-1])
	}
	return append(places, "any others on a stick, or downloaded from the console")
}

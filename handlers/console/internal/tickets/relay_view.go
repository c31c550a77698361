package tickets

import (
	"net/url"
	"strings"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/page"
	"comanda/store/backup"
	"comanda/store/outbox"
)

// relayView is the page of the relays, the targets, the operator log and this process's settings.
type relayView struct {
	Grounded        []page.Sentence // why no resume would help
	OffersResume    bool
	OffersPause     bool
	Relays          []outbox.Relay
	Leases          *leaseTable // nil if no ticket is being processed
	Targets         []targetRow
	IsOnServer      bool        // the database is no file, so its backups are not ours
	Backup          *lastBackup // nil without a folder for backups
	Log             []outbox.OperatorAction
	OlderHref       string // of the log; "" on its last page
	OffersAdditions bool   // to the log
	Settings        processSettings
}

type leaseTable struct {
	AggregateLabel string
	Rows           []leaseRow
}

type leaseRow struct {
	ID            int64
	Href          string
	AggregateID   string
	AggregateHref string // "" if it can't be linked
	Holder        string
	ClaimedAt     int64
	LeaseMS       int64
}

type targetRow struct {
	Name        string
	Target      acts.Target // for the part "target"
	RunsHref    string      // of a workflow
	PauseNote   string
	Address     string
	Delivery    string
	Action      string // of its forms
	ResumeLabel string // "" if it is up
	PauseLabel  string // "" if it is paused
}

type lastBackup struct {
	Failure     string
	File        string // "" if there is none yet
	MadeAt      int64
	Dir         string
	IsScheduled bool
	Progress    string // of a running backup
}

type processSettings struct {
	DatabaseLabel string
	Database      string
	Shop          string
	Given         []settingRow // those that are not at their defaults
	AllLabel      string
	All           []settingRow
}

type settingRow struct {
	page.Setting
	IsDefault bool
}

func newRelayView(l *page.Language, d *relayData) relayView {
	view := relayView{
		Relays:          d.Relays,
		Leases:          newLeaseTable(l, d),
		IsOnServer:      d.IsOnServer,
		Backup:          newLastBackup(d.Backup),
		Log:             d.Log,
		OffersAdditions: !d.HasAdditions,
		Settings:        newProcessSettings(l, d),
	}
	switch {
	case len(d.Grounded) == 0:
		view.OffersResume = d.Paused
		view.OffersPause = !d.Paused
	case !d.IsHeld: // the bar above every page tells of a hold
		view.Grounded = d.Grounded
	}
	for _, t := range d.Targets {
		view.Targets = append(view.Targets, newTargetRow(l, t))
	}
	if d.Older != 0 {
		view.OlderHref = withQuery("/relay", "before", d.Older)
		if d.HasAdditions {
			view.OlderHref += "&log=all"
		}
	}
	return view
}

func newLeaseTable(l *page.Language, d *relayData) *leaseTable {
	if len(d.Processing) == 0 {
		return nil
	}
	table := &leaseTable{AggregateLabel: l.Say(d.Names.Word)}
	for _, t := range d.Processing {
		table.Rows = append(table.Rows, leaseRow{
			ID:            t.ID,
			Href:          ticketPath(t.ID),
			AggregateID:   t.AggregateID,
			AggregateHref: aggregateHref(t.AggregateID),
			Holder:        orZero(t.LeaseHolder),
			ClaimedAt:     orZero(t.ClaimedAt),
			LeaseMS:       orZero(t.LeaseMS),
		})
	}
	return table
}

func newTargetRow(l *page.Language, t acts.Target) targetRow {
	row := targetRow{Name: t.Name, Target: t, Action: targetPath(t.Name)}
	if page.IsWorkflow(t) {
		row.RunsHref = withQuery("/runs", "workflow", t.Name)
		row.PauseNote = pauseNote(l, t)
	} else {
		row.Address = t.Address
		row.Delivery = t.Guarantee()
	}
	isPaused := t.Paused != nil
	if t.State != outbox.TargetUp {
		row.ResumeLabel = l.ResumeLabel(t, l.Say("target.resume", "Target", l.Target(t.Name)))
	}
	if !isPaused {
		row.PauseLabel = l.Say("target.pause", "Target", l.Target(t.Name))
	}
	return row
}

// pauseNote is acts.Target.PauseNote in the reader's language.
func pauseNote(l *page.Language, t acts.Target) string {
	if t.PauseNote == "" {
		return ""
	}
	return l.Say("relay.workflow_paused", "Effects", strings.Join(t.EffectsToPause, ", "))
}

func targetPath(name string) string { return "/targets/" + url.PathEscape(name) }

func newLastBackup(b backup.BackupState) *lastBackup {
	if b.Dir == "" {
		return nil
	}
	return &lastBackup{
		Failure:     b.Failure,
		File:        b.Last.File,
		MadeAt:      b.Last.MadeAt.UnixMilli(),
		Dir:         b.Dir,
		IsScheduled: b.Scheduled,
		Progress:    b.Doing,
	}
}

func newProcessSettings(l *page.Language, d *relayData) processSettings {
	settings := processSettings{
		DatabaseLabel: l.Say("relay.file"),
		Database:      d.Database,
		Shop:          d.Shop,
		AllLabel:      l.Say("relay.all_settings", "N", len(d.Settings)),
	}
	if d.IsOnServer {
		settings.DatabaseLabel = l.Say("relay.database")
	}
	for _, s := range d.Settings {
		row := settingRow{Setting: s, IsDefault: s.Origin == "default"}
		settings.All = append(settings.All, row)
		if !row.IsDefault {
			settings.Given = append(settings.Given, row)
		}
	}
	return settings
}

package backup

import (
	"net/http"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/manual"
	"comanda/handlers/ops/recovery"
	"comanda/schema/health"
)

// diskView says why the disk takes no write.
type diskView struct {
	Heading string
	IsFull  bool // otherwise it is read-only
	File    string
}

// showDisk is the first page while the disk of a whole file takes no write. It offers nothing that would replace the file.
func showDisk(v *page.Visit, loss *recovery.Loss) error {
	v.LearnUses()
	view := diskView{Heading: v.Lang.Say("hold.is." + string(loss.Kind)), IsFull: loss.Kind == recovery.DiskFull, File: loss.File}
	return v.Show(http.StatusOK, "disk", page.Sheet{Title: view.Heading, Path: "/", Live: true, Every: 5, Body: view})
}

// notesOfGuards tells the owner which rules of the lost shop ask for an act in the new one.
func notesOfGuards(v *page.Visit, guards recovery.Guards) (notes []string) {
	if guards.Pauses() {
		notes = append(notes, v.Lang.Say("loss.note.paused"))
	}
	if guards.Cashier {
		notes = append(notes, v.Lang.Say("loss.note.cashiers"))
	}
	return notes
}

// UnreadSettingsSentence tells of settings that can't be read, and of the backup that has them.
func UnreadSettingsSentence(l *page.Language, unread *recovery.UnreadSettings) page.Sentence {
	file := page.Visible(unread.File)
	what := l.Say("loss.settings", "File", file)
	where := l.Say("loss.settings_in_any")
	switch {
	case unread.SinceStart: // this server's own backups lack them too
		what = l.Say("loss.settings_lacking", "File", file)
		where = l.Say("loss.settings_in_earlier")
	case unread.Backup != nil:
		where = l.Say("loss.settings_in", "Backup", page.Visible(unread.Backup.Path))
	}
	return page.Sentence{Level: "bad", Text: what + " " + where, Link: manual.Address("backup#settings-that-cannot-be-read", l.Code)}
}

// Risks are the settings from which the last sentences of the first page's status follow.
type Risks struct {
	MakesWholeBackups bool
}

// Sentences tell of a disk that takes no write.
func (r Risks) Sentences(l *page.Language, troubles health.List) (all []page.Sentence) {
	if r.MakesWholeBackups && len(troubles.Only(health.DiskFull, health.CommitFailed)) > 0 {
		all = append(all, page.Sentence{Level: "warn", Text: l.Say("loss.back_up"), Link: page.BackupsPath})
	}
	return all
}

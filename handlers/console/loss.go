package console

import (
	"io"
	"net/http"

	"comanda/handlers/internal/recovery"
	"comanda/handlers/manual"
	"comanda/schema/trouble"
)

// showDisk is the first page while the disk of a whole file takes no write. It offers nothing that would replace the file.
func (v *visit) showDisk(loss *recovery.Loss) error {
	return v.show(http.StatusOK, "disk", sheet{Title: v.lang.say("hold.is." + string(loss.Kind)), Path: "/", Live: true, Every: 5, Body: loss})
}

// recoveryKey is the key of a multipart form: the typed text, and the file. A form that can't be read has none.
func (v *visit) recoveryKey() string {
	if err := v.multipartForm(mostKeyText); err != nil {
		return ""
	}
	r := v.Request()
	text := r.PostForm.Get("key")
	file, _, err := r.FormFile("keyfile")
	if err != nil {
		return text
	}
	defer file.Close()
	saved, _ := io.ReadAll(file) // it is in memory
	return text + "\n" + string(saved)
}

// notesOfGuards tells the owner which rules of the lost shop ask for an act in the new one.
func (v *visit) notesOfGuards(guards recovery.Guards) (notes []string) {
	if guards.Pauses() {
		notes = append(notes, v.lang.say("loss.note.paused"))
	}
	if guards.Cashier {
		notes = append(notes, v.lang.say("loss.note.cashiers"))
	}
	return notes
}

// riskSentences end the first page's status: a disk that takes no write, and a door by which a stranger causes refunds.
func (v *visit) riskSentences(troubles trouble.List) (all []sentence) {
	opt := v.console.opt
	if opt.Keeper != nil && len(troubles.Only(trouble.DiskFull, trouble.CommitFailed)) > 0 {
		all = append(all, sentence{"warn", v.lang.say("loss.back_up"), "", backupsPath})
	}
	if opt.RefundsUnsigned {
		all = append(all, sentence{"warn", v.lang.say("loss.unsigned"), "", manual.Address("orders#sign-orders", v.lang.code)})
	}
	return all
}

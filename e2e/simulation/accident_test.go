//go:build integration

package simulation

import (
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// mostLost is how much of its till's trade a dead disk may cost a shop that has a stick.
const mostLost = 15 * time.Minute

// mostCustomers bounds the trade beside a stick. An hour has about 24 customers.
const mostCustomers = 200

// The accidents that leave something of the file. Each comes after a stop or after a power cut.
var fileAccidents = []string{"gone", "empty", "cut", "spoilt"}

func (w *walk) diskDies() bool { return w.suffer("") }
func (w *walk) loseFile() bool { return w.suffer(oneOf(w, fileAccidents...)) }

// suffer lets the tills trade beside a stick, takes the file away, and restores the newest whole backup that the program has
// written by itself. The accident "" is a dead disk.
func (w *walk) suffer(accident string) bool {
	if !w.mayRestore() {
		return false
	}
	w.box.heal()
	w.comeToRest()
	w.box.plugStickIn()
	before := w.beginGap()
	backup, firstLost := w.tradeBesideStick(&before)
	lost := w.tradeAtRisk(firstLost)
	w.counts.Lost = append(w.counts.Lost, lost)
	w.tellTill("an accident strikes, and the newest whole backup lacks %v of trade", lost)
	w.comeToRest()
	w.box.restoreWhole(backup, accident)
	w.goBack(before, accident == "")
	w.box.pullStickOut()
	return true
}

// tradeBesideStick serves customers for up to an hour. It returns the stick's newest backup, and the time of the first deed
// that this lacks, if there is one. The till as the backup has it is left in before. The judge of the journal holds the
// program to that afterwards.
func (w *walk) tradeBesideStick(before *atBackup) (backup string, firstLost time.Time) {
	backup = w.box.newestOnStick()
	known := true // which deeds that backup has
	closesAt := time.Now().Add(w.upTo(time.Hour))
	for n := 0; time.Now().Before(closesAt) || !known; n++ {
		if n == mostCustomers {
			w.giveUpRun(neverEnds, "no backup has come to the stick between two of %d customers", n)
		}
		deeds, began := len(w.till.deeds), time.Now()
		w.take(oneOf(w, tradeSteps...), n)
		if firstLost.IsZero() && len(w.till.deeds) > deeds {
			firstLost = later(began, w.box.startedAt) // the cashier may have waited for the box
		}
		if newest := w.box.newestOnStick(); newest != backup { // it may have this deed or not
			backup = newest
			known = false
			firstLost = time.Time{}
		}
		w.pass(w.upTo(5 * time.Minute))
		if newest := w.box.newestOnStick(); newest != backup {
			backup, known, firstLost = newest, true, time.Time{}
			before.till = w.till
		}
		w.judgeStick(firstLost)
	}
	return backup, firstLost
}

var tradeSteps = []step{
	{name: "a sale", take: (*walk).ringUp},
	{name: "a sale", take: (*walk).ringUp},
	{name: "a return", take: (*walk).takeBack},
	{name: "a payment of debt", take: (*walk).payDebt},
}

// tradeAtRisk is the trade that an accident would cost now. It stops growing while the box is down, since that can neither
// sell nor back up. Once the box is up again the downtime counts too, so an overdue backup must follow the start at once.
func (w *walk) tradeAtRisk(firstLost time.Time) time.Duration {
	if firstLost.IsZero() {
		return 0
	}
	return max(0, w.box.lastUp().Sub(firstLost))
}

func (w *walk) judgeStick(firstLost time.Time) {
	atRisk := w.tradeAtRisk(firstLost)
	if atRisk > mostLost {
		w.giveUpRun(losesTrade, "the stick's newest backup lacks the deeds of %v", atRisk.Round(time.Second))
	}
}

// minutesLost is "" for a run without an accident.
func (c *counts) minutesLost() string {
	if len(c.Lost) == 0 {
		return ""
	}
	lost := slices.Sorted(slices.Values(c.Lost))
	return fmt.Sprintf("minutes of trade that %d accidents have lost: %.1f at the median, %.1f at most\n", len(lost), lost[len(lost)/2].Minutes(), lost[len(lost)-1].Minutes())
}

// The stick and the recovery key lie outside the box, so no fault of its disk reaches them.
func (b *box) stick() string   { return filepath.Join(b.dir, "stick") }
func (b *box) keyFile() string { return filepath.Join(b.dir, "key") }

// plugStickIn gives the shop a new recovery key and a stick, to which the program writes at once.
func (b *box) plugStickIn() {
	check(os.Mkdir(b.stick(), 0o700))
	b.mustRun("backup", "--whole", "--new-key", b.keyFile(), "--replace-key", filepath.Join(b.stick(), "by-hand.tar.age"))
	b.changeStick(url.Values{"folder": {b.stick()}})
}

// pullStickOut spares the rest of the run the cost of its backups.
func (b *box) pullStickOut() {
	b.changeStick(url.Values{"do": {"stop"}})
	check(os.RemoveAll(b.stick()))
	check(os.Remove(b.keyFile()))
}

func (b *box) changeStick(form url.Values) {
	b.w.must(b.request(http.MethodPost, "/backups/stick", []byte(form.Encode()), map[string]string{"Content-Type": "application/x-www-form-urlencoded"}))
}

// newestOnStick goes by the files' own dates, which are of the real clock.
func (b *box) newestOnStick() (newest string) {
	paths, err := filepath.Glob(filepath.Join(b.stick(), "*", "*.tar.age"))
	check(err)
	var at time.Time
	for _, path := range paths {
		info, err := os.Stat(path)
		check(err)
		if info.ModTime().After(at) {
			newest, at = path, info.ModTime()
		}
	}
	if newest == "" {
		b.w.giveUpRun(losesTrade, "the stick has no backup")
	}
	return newest
}

// restoreWhole has an accident strike the file, and restores over what is left. The box is left stopped.
func (b *box) restoreWhole(backup, accident string) {
	b.heal()
	if accident == "" || b.w.chance(50) {
		b.server.wanted, b.relay.wanted = false, false
		b.cutPowerAfter(0)
	}
	b.stop()
	b.heal()
	file := b.path("comanda.db")
	switch accident {
	case "":
		b.remove("comanda.db*")
	case "gone":
		check(os.Remove(file))
	case "empty":
		check(os.Truncate(file, 0))
	case "cut":
		check(os.Truncate(file, 10_000))
	case "spoilt":
		check(os.WriteFile(file, slices.Repeat([]byte("x"), 100_000), 0o600))
	}
	b.mustRun("restore", backup, "--key-file", b.keyFile(), "--adopt")
	b.remove("comanda.db.before-restore-*")
	b.remove("comanda.restored-*/*")
	b.remove("comanda.restored-*")
}

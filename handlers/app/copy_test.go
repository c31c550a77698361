package app_test

import (
	"os"
	"strings"
	"testing"
	"time"
)

// owingShop is stopped, and owes the refund of ORD-2. Its file has recorded its own identity.
func owingShop(newBox func() *box) *owner {
	o := newBox().atTheBox()
	o.trade()
	o.serve("--no-relay")
	o.stop()
	o.refunds.Store(0)
	return o
}

// putCopyInPlace replaces the stopped file by a copy of itself.
func (b *box) putCopyInPlace() {
	b.rename(b.write("copy", readFile(b.T, b.db)), b.db)
}

func (b *box) rename(from, to string) {
	if err := os.Rename(from, to); err != nil {
		b.Fatal(err)
	}
}

func (b *box) hasRefunded(want int64) {
	b.Helper()
	time.Sleep(time.Minute)
	if got := b.refunds.Load(); got != want {
		b.Errorf("%d refunds have gone out, want %d", got, want)
	}
}

func TestCopyInPlaceWaitsForAnAnswer(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := owingShop(newBox)
		o.putCopyInPlace()
		o.run("doctor").has("comanda restore --moved", "comanda restore --adopt")
		o.refuses("restore --moved --adopt").has("stands alone")
		alerts := o.keepBodies("127.0.0.1:9001")
		o.serve("--alert-url", "http://127.0.0.1:9001/alerts")
		o.order(here, "ORD-3")
		o.hasRefunded(0)
		o.get("/readyz").has("503", "comanda restore --moved")
		o.get("/metrics").has("comanda_file_unconfirmed 1")
		o.get("/").has("whether it was moved").lacks("--moved")
		o.get("/restore").has("It is an older copy", "It was only moved")
		if page := o.rig.page("/restore", "es"); !strings.Contains(page, "Solo se trasladó") {
			t.Errorf("the Spanish page lacks its button:\n%s", page)
		}
		if !strings.Contains(alerts.String(), "comanda restore --moved") {
			t.Errorf("no alert tells of the copy: %s", alerts.String())
		}
	})
}

func TestAnswersAboutACopy(t *testing.T) {
	byCommand := func(line string) func(*owner) {
		return func(o *owner) {
			o.run(line)
			o.stop()
			o.serve()
		}
	}
	byButton := func(form string) func(*owner) {
		return func(o *owner) { o.post("/restore/copy", form).has("at /attention") }
	}
	inBoxes(t, func(newBox func() *box) {
		for _, c := range []struct {
			answer  func(*owner)
			refunds int64
			epochs  string
		}{
			{byCommand("restore --moved"), 1, "0"},
			{byButton("is=moved"), 1, "0"},
			{byCommand("restore --adopt"), 0, "1"},
			{byButton("is=older"), 0, "1"},
		} {
			o := owingShop(newBox)
			o.putCopyInPlace()
			o.serve()
			c.answer(o)
			o.hasRefunded(c.refunds)
			o.stop()
			o.serve()
			o.get("/metrics").has("comanda_file_unconfirmed 0")
			o.wantRows(`SELECT count(*) FROM epochs`, c.epochs)
			o.stop()
		}
	})
}

func TestMovedIsRefusedWhereItCannotHold(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := owingShop(newBox)
		o.putCopyInPlace()
		o.refuses("restore --moved --machine another").has("comes from another machine")
		o.exec(`UPDATE home SET used_by = 'a server'`)
		o.refuses("restore --moved").has("counts as restored")
		o.serve()
		o.hasRefunded(0)
		o.wantRows(`SELECT cause FROM epochs`, "copied from a running shop")
	})
}

func TestCareOfTheFileAsksNothing(t *testing.T) {
	repair := func(o *owner) {
		o.spoil("outbox_order_id")
		o.run("repair --yes")
	}
	inBoxes(t, func(newBox func() *box) {
		for name, c := range map[string]struct {
			do   func(*owner)
			asks bool
		}{
			"a rename": {do: func(o *owner) {
				o.rename(o.dir, o.dir+".renamed")
				o.dir += ".renamed"
				o.db = o.dir + "/shop.db"
			}},
			"VACUUM":   {do: func(o *owner) { o.exec(`VACUUM`) }},
			"a repair": {do: repair},
			"a restore": {do: func(o *owner) {
				o.run("restore " + o.write("night.db", readFile(o.T, o.db)))
			}},
			"a repair of a copy": {asks: true, do: func(o *owner) { o.putCopyInPlace(); repair(o) }},
			"a copy of a repair": {asks: true, do: func(o *owner) { repair(o); o.putCopyInPlace() }},
		} {
			o := owingShop(newBox)
			c.do(o)
			o.serve()
			if asks := strings.Contains(o.get("/readyz").text, "restore --moved"); asks != c.asks {
				t.Errorf("after %s comanda asks: %v", name, asks)
			}
			o.stop()
		}
	})
}

// The time in a backup proves how old its keys are. A copy has parted from the original earlier, also if it has got its inode.
func TestBackupOfACopyProvesNoAge(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := owingShop(newBox)
		original := o.db
		for _, c := range []struct{ change, isDated string }{{`born_at = born_at`, "1"}, {`born_at = 1`, "0"}} {
			o.db = original
			o.exec(`UPDATE home SET ` + c.change)
			backup := o.TempDir() + "/b.db"
			o.command("backup", backup)
			o.db = backup
			o.wantRows(`SELECT backup_at > 0 FROM clock`, c.isDated)
		}
	})
}

package app_test

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"comanda/store"
	"comanda/store/db"
	"comanda/store/repair"
)

// aCreditIndex is an index, so its loss costs no row.
const aCreditIndex = "credit_entries_customer"

// keepsRemains checks that the damaged file was set aside once, as it was.
func (b *box) keepsRemains(remains string) {
	b.Helper()
	kept, _ := filepath.Glob(b.db + ".before-*")
	if len(kept) != 1 || readFile(b.T, kept[0]) != remains {
		b.Errorf("the remains are %q", kept)
	}
	b.isTidy()
}

func TestARepairThatLosesNothingLetsTheShopGoOn(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := newBox().withAPhone()
		o.openShop()
		flags := []string{"--addr", onNetwork, "--host", "192.0.2.1"}
		o.command("passwd", "eva", "--role", "cashier", "--password-file", o.write("password", theirPhrase))
		token, cashier := o.newToken(), o.box.withAPhone()
		o.serve(flags...)
		cashier.post("/login", "name=eva&password"+strings.TrimPrefix(ownersWord, "yours")).has("at /till")
		o.stop()
		o.spoil(aCreditIndex)
		remains := readFile(t, o.db)
		o.serve(flags...)

		cashier.get("/till").has("503", "Nothing can be sold")
		cashier.post("/restore/act", "do=repair").has("at /code", "Tell the owner")
		page := o.giveCode().has("Try a repair first").text
		if strings.Index(page, `value="repair"`) > strings.Index(page, `id="choose-backup"`) {
			t.Error("the repair does not come first")
		}
		o.post("/restore/act", "do=repair").has("at /login", "The file is repaired. Log in as always")
		o.post("/login", "next=/restore&name=ana&password"+strings.TrimPrefix(ownersWord, "yours")).has("at / ", "nothing was lost", "is kept as shop.db.before-")
		o.get("/reports/debts").has("900.00")
		o.get("/attention").lacks("lost some records", "Put the till right")
		o.askRoute("GET /api/till", token).has("status 200")
		cashier.do("POST", "/api/till/sales", "application/json", strings.NewReader(aSale)).has("201")
		o.keepsRemains(remains)
	})
}

func TestARepairIsComparedWithTheBackup(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		for _, salesSince := range []string{"", "3 4 5"} {
			o, stick := newBox().atTheBox(), t.TempDir()
			o.openShop()
			o.serve()
			time.Sleep(300 * time.Millisecond)
			o.ask("POST", here+"/api/till/sales", strings.Replace(aSale, "new", "same-second", 1))
			key := o.useStick(stick)
			time.Sleep(time.Minute)
			if err := os.Rename(stick, stick+"-pulled"); err != nil {
				t.Fatal(err)
			}
			for _, id := range strings.Fields(salesSince) {
				o.sellCoffee(id)
			}
			o.stop()
			o.spoil("credit_entries")
			remains := readFile(t, o.db)
			o.serve()

			o.post("/restore/act", "do=repair").has("Debts and payments on customers' accounts: 1 is missing", "no good backup was found").lacks("credit_entries")
			if err := os.Rename(stick+"-pulled", stick); err != nil {
				t.Fatal(err)
			}
			page := o.get("/")
			o.askRoute("GET /restore", inSpanish()).has("Adeudos y abonos en las cuentas de clientes: falta 1", "Lo que se perdería con el respaldo")
			if readFile(t, o.db) != remains {
				t.Fatal("the file was replaced unasked")
			}
			if salesSince == "" {
				page.has("Recommended: bring the backup back", "No sale, order or payment")
				o.act(o.pick(page.value("backup"), key), "restore").has("The shop is back")
				o.get("/reports/debts").has("900.00")
			} else {
				page.has("Recommended: go on with the repaired file", "3 sales", "waits until you have checked").lacks("from elsewhere")
				o.post("/restore/act", "do=repaired&repair=another").has("Nothing was done")
				o.post("/restore/act", "do=repaired&repair="+page.value("repair")).has("at /attention", "goes on with the repaired file")
				o.stop()
				o.serve()
				o.get("/attention").has("from any day", "accounts: 1 is missing", "debt is still right").lacks("A backup was restored", "step-sales")
			}
			o.send("POST", "/api/till/sales", aSale).has("201")
			o.keepsRemains(remains)
		}
	})
}

// A disk that drops a write leaves an older page, which no repair can tell from a whole one.
func TestARepairKeepsTheGuards(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		for _, byCommand := range []bool{false, true} {
			o := newBox().atTheBox()
			o.openShop()
			o.serve()
			o.post("/relay", "do=pause")
			time.Sleep(time.Minute)
			o.stop()
			o.exec(`UPDATE relay_state SET paused = 0`)
			o.spoil("credit_entries")
			if byCommand {
				repaired, err := store.Repair(o.Context(), repair.Request{File: o.db, Who: "test"}, o.env.Disk)
				if err != nil {
					t.Fatal(err)
				}
				if err := repaired.Install(o.Context(), false, nil); err != nil {
					t.Fatal(err)
				}
				repaired.Remove()
			}
			o.serve()
			if !byCommand {
				o.post("/restore/act", "do=repaired&repair="+o.post("/restore/act", "do=repair").value("repair")).has("at /attention")
			}
			shown{o.tillShop, "the relay", o.command("sql", "SELECT 'paused=' || paused FROM relay_state")}.has("paused=1")
		}
	})
}

func TestAnOwnerWhoseUserIsLostChoosesAnother(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := newBox().withAPhone()
		o.openShop()
		o.spoil("accounts")
		o.serve("--addr", onNetwork, "--host", "192.0.2.1")
		o.giveCode()
		use := "do=repaired&repair=" + o.post("/restore/act", "do=repair").has("Users:", "Choose a name").value("repair")
		o.post("/restore/act", use).has("at /restore", "Nothing was changed")
		o.post("/restore/act", use+"&"+ownerForm).has("at /attention", "Check the list of users")
		o.box.withAPhone().get("/reports/debts").has("at /login")
	})
}

// stallRepairs has each repair of the next server wait at its first step, while isStalled is set, until goOn is called.
func (b *box) stallRepairs() (isStalled *atomic.Bool, goOn func()) {
	isStalled = new(atomic.Bool)
	resumed := make(chan struct{})
	b.env.Disk.Progress = func(string) {
		if isStalled.Swap(false) {
			<-resumed
		}
	}
	return isStalled, func() { resumed <- struct{}{} }
}

func TestALongRepairRunsOnceInTheBackground(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		ana := newBox().atTheBox()
		eva := ana.box.atTheBox()
		ana.openShop()
		ana.spoil(aCreditIndex)
		remains := readFile(t, ana.db)
		isStalled, goOn := ana.stallRepairs()
		ana.serve()
		startSlowly := func() shown {
			isStalled.Store(true)
			var both sync.WaitGroup
			both.Go(func() { eva.post("/restore/act", "do=repair").has("is being repaired").lacks("Another person") })
			page := ana.post("/restore/act", "do=repair").has("is being repaired").lacks("Another person")
			both.Wait()
			return page
		}
		isAsItWas := func(after string) {
			t.Helper()
			ana.isTidy()
			if readFile(t, ana.db) != remains {
				t.Fatalf("the file has changed after %s", after)
			}
		}

		page := startSlowly()
		eva.get("/till").has("503", "is being repaired")
		eva.post("/restore/act", newOwner).has("Another person")
		time.AfterFunc(time.Second, goOn)
		ana.post("/restore/act", "do=discard&repair="+page.value("repair")).has("Try a repair first")

		startSlowly()
		time.AfterFunc(time.Minute, goOn)
		ana.stop()
		isAsItWas("a discard and a stop")

		ana.serve()
		startSlowly()
		goOn()
		time.Sleep(time.Minute)
		ana.post("/restore/act", "do=repair").has("nothing was lost")
		eva.post("/restore/act", "do=repair").has("Nothing was done")
		ana.keepsRemains(remains)
	})
}

func TestThePageOfARepairLeadsOnByItself(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := newBox().withAPhone()
		o.openShop()
		o.spoil("credit_entries")
		isStalled, goOn := o.stallRepairs()
		o.serve("--addr", onNetwork, "--host", "192.0.2.1")
		o.giveCode()
		isStalled.Store(true)
		stopIt := "do=discard&repair=" + o.post("/restore/act", "do=repair").has("is being repaired", "Time so far: 15").value("repair")
		time.Sleep(3 * time.Minute)
		o.get("/").has("is being repaired", "Time so far: 3")
		o.box.withAPhone().post("/restore/act", stopIt).has("at /code")

		request, _ := http.NewRequest("GET", o.host+"/restore", nil)
		request.Header = inSpanish()
		response, err := o.client.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		text, _ := io.ReadAll(response.Body)
		_ = response.Body.Close()
		shown{o.tillShop, "the page", response.Header.Get("Refresh") + string(text)}.has("3; url=/restore", "se está reparando")

		goOn()
		time.Sleep(3 * time.Second)
		o.get("/restore").has(`value="repaired"`).lacks(`id="repairing"`)
	})
}

func TestARepairWithoutRoomChangesNothing(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := newBox().atTheBox()
		o.openShop()
		o.spoil(aCreditIndex)
		remains := readFile(t, o.db)
		var free atomic.Uint64
		free.Store(1 << 30)
		o.env.Disk.Space = func(string) (db.Space, error) { return db.Space{Total: 1 << 30, Free: free.Load()}, nil }
		o.serve()
		o.get("/login").has("file is damaged", "nobody can log in").lacks("no user yet")
		free.Store(1<<20 + 1)
		o.post("/restore/act", "do=repair").has("too little room for a repair", "Begin anew")
		free.Store(1 << 30)
		o.post("/restore/act", "do=repair").has("nothing was lost")
		o.keepsRemains(remains)
	})
}

func TestALargeFileIsRepairedAfterDamageWhileRunning(t *testing.T) {
	inBoxes(t, func(newBox func() *box) {
		o := newBox().atTheBox()
		o.openShop()
		o.exec(`CREATE TABLE bulk AS SELECT hex(zeroblob(2500000))`) // too large for a start to read
		o.spoil("credit_balances")
		o.serve()
		o.askRoute("GET /reports/debts", inSpanish()).has("status 503", "no se puede vender")
		time.Sleep(time.Minute)
		o.get("/").has("file is damaged", "Try a repair first")
		o.post("/restore/act", "do=repair").has("nothing was lost")
		o.get("/reports/debts").has("900.00")
	})
}

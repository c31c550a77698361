package printing

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"strings"
	"syscall"
	"testing"
	"time"

	"comanda/handlers/till/paper"
	"comanda/handlers/till/printing/printertest"
	"comanda/schema/money"
	"comanda/schema/till"
	"comanda/store/db"
	"comanda/store/journal"
	"comanda/store/lab/storetest"
	"comanda/store/lab/testrun"
	"comanda/store/outbox"
)

const kickPin2 = "\x1b\x70\x00\x19\xfa"

// patient are timeouts that no test reaches. A test shortens the one that it is about.
var patient = timeouts{kick: time.Minute, start: time.Minute, connect: time.Minute, answer: time.Minute, probe: time.Minute, transfer: time.Minute}

const short = 20 * time.Millisecond

// counter is a spooler whose till "1" has a printer with a drawer.
type counter struct {
	*Spooler
	t     *testing.T
	sales int64
}

func newCounter(t *testing.T, address string) *counter {
	t.Helper()
	papers := func(_ context.Context, subject Subject) (paper.Document, error) {
		doc := paper.Document{Title: "paper " + subject.Number}
		if subject.IsCopy {
			doc.CopyMark = "copy"
		}
		return doc, nil
	}
	c := &counter{t: t, Spooler: New(Options{
		DB:      storetest.New(t, db.Options{Synchronous: "OFF"}),
		Papers:  papers,
		Network: Network{Check: func(string) error { return nil }, Dial: new(net.Dialer).DialContext},
		Log:     slog.New(slog.DiscardHandler),
	})}
	c.timeouts = patient
	t.Cleanup(c.Close)
	err := c.opt.DB.Update(t.Context(), func(tx *outbox.Tx) error {
		return journal.In(tx).SetTillPrinter(journal.Printer{Till: "1", Address: address, Columns: 32, DrawerPin: 2}, "test")
	})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// book queues the job of a new cash sale, and returns its number.
func (c *counter) book(wish Wish) string {
	c.sales++
	sale := till.Entry{
		Kind:     till.Sale,
		Number:   till.Number{Series: "KDRTV", Kind: till.Sale, N: c.sales},
		Till:     "1",
		Currency: "MXN",
		Payments: []till.Paid{{Way: till.Cash, Amount: money.Whole(5)}},
	}
	c.Booked(sale, wish)
	return sale.Number.String()
}

func (c *counter) sell() string { return c.book(Wish{Paper: true, Drawer: true, At: time.Now()}) }

// ends waits for a job, and checks its state.
func (c *counter) ends(id string, want State) Result {
	c.t.Helper()
	result, _ := c.Await(c.t.Context(), id)
	if result.State != want {
		c.t.Fatalf("the job ends with %+v, want %s", result, want)
	}
	return result
}

func TestKickComesBeforeThePaper(t *testing.T) {
	t.Parallel()
	for name, mode := range map[string]printertest.Mode{"answering": printertest.Ready, "silent": printertest.Silent} {
		printer := printertest.Listen(t, mode)
		c := newCounter(t, printer.Address)
		if mode == printertest.Silent {
			c.timeouts.answer = short
		}
		result := c.ends(c.sell(), Done)
		got := printer.Received()
		if !strings.HasPrefix(got, kickPin2+"\x1b@") || !strings.Contains(got, "paper KDRTV-1") || printer.Kicks() != 1 {
			t.Errorf("the %s printer has got %q", name, got)
		}
		if result != (Result{ID: "KDRTV-1", State: Done, IsSilent: mode == printertest.Silent}) {
			t.Errorf("the %s printer's result is %+v", name, result)
		}
	}
}

// Nothing pours out, and no drawer opens, when the printer is back.
func TestStoppedPrinterGetsNothing(t *testing.T) {
	t.Parallel()
	printer := printertest.Listen(t, printertest.Ready)
	c := newCounter(t, printer.Address)
	for mode, want := range map[printertest.Mode]State{printertest.OutOfPaper: NoPaper, printertest.CoverOpen: CoverOpen, printertest.Offline: Stopped} {
		printer.Set(mode)
		result := c.ends(c.sell(), want)
		if !result.PaperFailed || !result.DrawerFailed {
			t.Errorf("the result is %+v", result)
		}
	}
	printer.Set(printertest.Ready)
	c.ends(c.sell(), Done)
	if printer.Kicks() != 1 || printer.Papers() != 1 {
		t.Errorf("the printer has got %q", printer.Received())
	}
}

// A late answer is no silence.
func TestSlowPrinterWithoutPaper(t *testing.T) {
	t.Parallel()
	printer := printertest.Listen(t, printertest.OutOfPaper)
	printer.Delay(3 * short)
	c := newCounter(t, printer.Address)
	c.timeouts.answer = short
	c.ends(c.sell(), NoPaper)
}

func TestPaperThatEndsInAJobIsTold(t *testing.T) {
	t.Parallel()
	c := newCounter(t, printertest.Listen(t, printertest.RunsOut).Address)
	result := c.ends(c.sell(), NoPaper)
	if !result.PaperFailed || result.DrawerFailed {
		t.Errorf("the result is %+v", result)
	}
}

func TestPaperIsDoneOnlyWhenItIsPrinted(t *testing.T) {
	t.Parallel()
	for _, scene := range []struct {
		mode             printertest.Mode
		answer, transfer time.Duration
		want             State
	}{
		{printertest.CutsOff, time.Minute, time.Minute, NoPaper},
		{printertest.Jams, time.Minute, 10 * short, Stalled},
		{printertest.NoMarkers, short, time.Minute, Done},
		{printertest.OnlyMarkers, short, time.Minute, NoPaper},
	} {
		printer := printertest.Listen(t, scene.mode)
		c := newCounter(t, printer.Address)
		c.timeouts.answer = scene.answer
		c.timeouts.transfer = scene.transfer
		result := c.ends(c.sell(), scene.want)
		if result.PaperFailed != (scene.want != Done) || result.DrawerFailed || printer.Kicks() != 1 {
			t.Errorf("%+v ends with %+v after %d kicks", scene, result, printer.Kicks())
		}
	}
}

// Its kernel would accept a whole job, and hand it over when the printer wakes up.
func TestPrinterThatNeverReads(t *testing.T) {
	t.Parallel()
	printer := printertest.Listen(t, printertest.NeverReads)
	c := newCounter(t, printer.Address)
	c.timeouts = timeouts{kick: time.Second, start: time.Minute, connect: time.Minute, answer: short, probe: short, transfer: short}
	c.ends(c.sell(), Stalled)

	printer.Set(printertest.Ready)
	c.timeouts = patient
	c.ends(c.Print("1", Subject{IsTest: true}), Done) // the printer serves the earlier connections first
	if printer.Kicks() != 0 || printer.Papers() != 1 {
		t.Errorf("the printer has got %q", printer.Received())
	}
}

func TestPrinterThatIsAway(t *testing.T) {
	t.Parallel()
	c := newCounter(t, "printer.invalid:9100")
	c.opt.Network.Dial = func(context.Context, string, string) (net.Conn, error) { return nil, syscall.EHOSTUNREACH }
	c.ends(c.sell(), Away)
	c.ends(c.Print("2", Subject{IsTest: true}), NoPrinter)
	c.opt.Network.Check = func(string) error { return errors.New("refused") }
	c.ends(c.sell(), Refused)
}

func TestJobsExpire(t *testing.T) {
	t.Parallel()
	printer := printertest.Listen(t, printertest.Ready)
	c := newCounter(t, printer.Address)
	c.timeouts.start = time.Hour
	c.ends(c.book(Wish{Paper: true, Drawer: true, At: time.Now().Add(-2 * time.Hour)}), Busy)
	result := c.ends(c.book(Wish{Paper: true, Drawer: true, At: time.Now().Add(-2 * time.Minute)}), Busy)
	if printer.Kicks() != 0 || printer.Papers() != 1 || result.PaperFailed || !result.DrawerFailed {
		t.Errorf("the result is %+v, and the printer has got %q", result, printer.Received())
	}
}

// A stuck printer holds up neither the caller nor the server's end.
func TestQueueIsBounded(t *testing.T) {
	t.Parallel()
	c := newCounter(t, printertest.Listen(t, printertest.NeverReads).Address)
	first := c.sell()
	for range mostQueued {
		c.sell()
	}
	atOnce, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	overflow, _ := c.Await(atOnce, c.sell())
	if overflow.State != Busy {
		t.Errorf("one job too many is %s", overflow.State)
	}
	c.Close()
	result, _ := c.Await(t.Context(), first)
	if result.State == Done {
		t.Errorf("an aborted job is %+v", result)
	}
}

func TestOnlyTheFirstPrintIsNoCopy(t *testing.T) {
	t.Parallel()
	printer := printertest.Listen(t, printertest.Ready)
	c := newCounter(t, printer.Address)
	unprinted := c.book(Wish{At: time.Now()})
	old := c.book(Wish{At: time.Now().Add(-originalWithin)})
	for i, print := range []struct {
		number string
		isCopy bool
	}{{unprinted, false}, {unprinted, true}, {old, true}, {c.sell(), true}, {"KDRTV-99", true}} {
		result := c.ends(c.Print("1", Subject{Number: print.number}), Done)
		if result.IsCopy != print.isCopy {
			t.Errorf("print %d is a copy: %v", i, result.IsCopy)
		}
	}
	if strings.Count(printer.Received(), "** copy **") != 4 || printer.Kicks() != 1 {
		t.Errorf("the printer has got %q", printer.Received())
	}
}

// After an ordinary close the peer would read all that was written, and then the end of the stream.
func TestAbortResetsTheConnection(t *testing.T) {
	t.Parallel()
	testrun.OnlyOn(t, "linux", "its name of a reset")
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	network := Network{Check: func(string) error { return nil }, Dial: new(net.Dialer).DialContext}
	link, err := network.connect(t.Context(), listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	peer, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer peer.Close()

	_ = link.SetDeadline(time.Now().Add(short))
	_, _ = link.Write(make([]byte, 8<<20)) // more than the peer's kernel takes
	link.abort()
	_, err = io.Copy(io.Discard, peer)
	if !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("the peer's read ends with %v", err)
	}
}

func TestCheckAddress(t *testing.T) {
	s := New(Options{Network: Network{Check: func(address string) error {
		if address == "forbidden.invalid:9100" {
			return errors.New("refused")
		}
		return nil
	}}})
	for typed, want := range map[string]string{
		" 192.168.1.50 ": "192.168.1.50:9100", "Caja.lan:09101": "caja.lan:9101", "fd00::5": "[fd00::5]:9100", "[fd00::5]:1": "[fd00::5]:1",
	} {
		got, err := s.CheckAddress(typed)
		if got != want {
			t.Errorf("%q is %q (%v), want %q", typed, got, err, want)
		}
	}
	for typed, want := range map[string]error{
		"": ErrNoAddress, "a:0": ErrNoAddress, "a:70000": ErrNoAddress, "http://a": ErrNoAddress, "a@b": ErrNoAddress, "a/b": ErrNoAddress,
		"a\x1b": ErrNoAddress, "fd00::5%eth0": ErrNoAddress, "forbidden.invalid": ErrForbiddenHost, "/dev/null": ErrNoUSBPrinter,
	} {
		_, err := s.CheckAddress(typed)
		if !errors.Is(err, want) {
			t.Errorf("%q: %v, want %v", typed, err, want)
		}
	}
}

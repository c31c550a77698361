package winapp

import (
	"bufio"
	"context"
	"embed"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"

	"comanda/handlers/text/terminal"
	"comanda/schema/translate"
	"comanda/store/wake"
)

//go:embed words/*.json
var catalogues embed.FS

// click is a start by a double click.
type click struct {
	in       io.Reader
	out      io.Writer // must not block, as a console does while text is selected in it
	language string    // the user's, such as "es-MX"
	manager  manager
	findShop func() (shop, error)
	serve    Server
	browse   func(url string) error
}

// run returns the exit code. After a failure it waits for Enter, since the window closes with the process.
func (c click) run(ctx context.Context) int {
	fmt.Fprintln(c.out, c.text("starting"))
	err := c.open(ctx)
	if err == nil || ctx.Err() != nil {
		return 0
	}
	fmt.Fprintln(c.out, c.text("failed", "Cause", err.Error()))
	entered := make(chan struct{})
	go func() {
		defer close(entered)
		_, _ = bufio.NewReader(c.in).ReadString('\n')
	}()
	select {
	case <-entered:
	case <-ctx.Done():
	}
	return exitFailed
}

// open shows the shop in a browser, and serves it if no other process does. It asks for the service in each round, because
// the holder of the lock may be an installation.
func (c click) open(ctx context.Context) error {
	for {
		service, err := c.manager.query()
		if err != nil {
			return err
		}
		if service != nil {
			return c.showService(ctx)
		}
		s, err := c.findShop()
		if err != nil {
			return err
		}
		served, err := c.serveIfFree(ctx, s)
		if err != nil {
			return err
		}
		if served {
			return nil
		}
		// The pause comes first, so that the holder can withdraw the address of a window that was killed.
		if err := wake.Sleep(ctx, pollEvery); err != nil {
			return err
		}
		if address := readAddress(s.addressFile()); address != "" {
			return c.show(address)
		}
	}
}

func (c click) showService(ctx context.Context) error {
	address, err := startService(ctx, c.manager)
	if err != nil {
		return errors.New(c.text("service-failed", "Cause", err.Error()))
	}
	return c.show(address)
}

func (c click) show(address string) error {
	if err := c.browse(address); err != nil {
		return errors.New(c.text("no-browser", "URL", address, "Cause", err.Error()))
	}
	return nil
}

func (c click) serveIfFree(ctx context.Context, s shop) (served bool, err error) {
	if err := s.makeFolder(); err != nil {
		return false, err
	}
	lock := s.windowLock()
	free, err := lock.TryLock()
	if err != nil {
		return false, err
	}
	if !free {
		return false, nil
	}
	defer lock.Close()
	if !s.exists() { // an older shop may get its settings from flags, which a file would contradict
		if err := s.makeSettings(); err != nil {
			return false, err
		}
	}
	return true, c.serveShop(ctx, s)
}

func (c click) serveShop(ctx context.Context, s shop) error {
	publish := func(address string) { _ = writeAddress(s.addressFile(), address) } // only a second click needs it
	publish("")
	defer publish("")
	cancel := context.AfterFunc(ctx, func() { publish("") }) // a click during the stop waits, and then takes over
	defer cancel()

	var first sync.Once
	ready := func(address string) {
		publish(address)
		first.Do(func() {
			fmt.Fprintln(c.out, c.text("running", "URL", address, "File", s.db, "Log", s.log()))
			if err := c.show(address); err != nil {
				fmt.Fprintln(c.out, err)
			}
		})
	}
	log := newLog(s.log())
	code, err := c.serve(ctx, Run{DB: s.db, Log: log, Ready: ready})
	cause := terminal.Visible(log.finish(), true)
	if code == 0 {
		return nil
	}
	var network *net.OpError
	if errors.As(err, &network) && network.Op == "listen" {
		return errors.New(c.text("port-taken", "Cause", network.Error(), "Settings", s.settings()))
	}
	return errors.New(c.text("server-failed", "Cause", cause, "Log", s.log()))
}

func (c click) text(id string, filled ...any) string {
	language := "en"
	if strings.HasPrefix(c.language, "es") {
		language = "es"
	}
	words, err := translate.Load(catalogues, language)
	if err != nil {
		panic(err) // they are embedded, and the tests load both
	}
	return words.Say(id, nil, filled...)
}

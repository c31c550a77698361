package cli

import (
	"cmp"
	"errors"
	"fmt"
	"runtime"

	"comanda/handlers/access"
	"comanda/handlers/server/endpoint"
	"comanda/handlers/settings"
	"comanda/store/backup"
	"comanda/store/db"
)

// The addresses are those of serve, and so are their twins.
type codeCmd struct {
	Addr string `default:"127.0.0.1:8080" placeholder:"HOST:PORT" help:"Where the server listens."`
	settings.SetupFlag
	Cert string `name:"tls-cert" placeholder:"FILE" help:"The server's certificate, if it has one."`
	fileFlag
	jsonFlag
}

// Run prints the code that the server has made. It makes none, so that the copies of one disk image don't share a code.
func (c *codeCmd) Run(s *session) error {
	code, err := access.ReadCode(settings.CodeFile(c.DB))
	if err != nil {
		return err
	}
	if err := c.check(s, code); err != nil {
		return err
	}
	scheme, urls := "http://", []string{}
	if c.Cert != "" {
		scheme = "https://"
	}
	for _, address := range endpoint.Reach(cmp.Or(c.SetupAddr, c.Addr)) {
		urls = append(urls, scheme+address)
	}
	if c.JSON {
		return s.json(map[string]any{"code": code, "urls": urls})
	}
	s.printf("Open this box's address in a browser on the same network, and type the code.\n")
	s.printf("Abra la dirección de este equipo en un navegador de la red de la tienda, y escriba el código.\n\n")
	if !exists("/.dockerenv") && !exists("/run/.containerenv") { // a container's own address is not the box's
		for _, url := range urls {
			s.printf("    %s\n", s.show(url))
		}
	}
	s.printf("    %s\n\n", code)
	return nil
}

// check says why there is no code that works. Beside a lost database there is no shop to ask.
func (c *codeCmd) check(s *session, code string) (err error) {
	harmed := c.isHarmed(s)
	if harmed && code != "" {
		return nil
	}
	if exists(c.DB) || db.IsURL(c.DB) {
		err = s.view(c.DB, "", access.CodeBarred)
	}
	switch {
	case harmed && errors.Is(err, db.ErrRefused):
		return fmt.Errorf("%w; a server that can't write beside that file has the code in its log", err)
	case errors.Is(err, access.ErrCodeUsed):
		return fmt.Errorf("%w: log in, or set a new password with `comanda passwd NAME`", err)
	case errors.Is(err, access.ErrNotEmpty):
		return fmt.Errorf("%w: make the first user with `comanda passwd`", err)
	case err != nil:
		return err
	case code == "" && runtime.GOOS != "linux":
		return fmt.Errorf("there is no code for %s: a server makes one when it starts with --setup-addr and without --addr; name another database with --db", db.Redact(c.DB))
	case code == "":
		return fmt.Errorf("there is no code for %s: a server makes one when it starts with --setup-addr and without --addr; on an installed box, run `sudo -u comanda comanda code --config /etc/comanda/comanda.toml`", db.Redact(c.DB))
	}
	return err
}

// isHarmed reports whether a server would stand in for the database.
func (c *codeCmd) isHarmed(s *session) bool {
	at, err := backup.SwapAt(c.DB)
	if err != nil {
		return false
	}
	found := db.ConditionOf(s.ctx, at.File, true)
	return found != db.FileSound && found != db.FileNotOurs
}

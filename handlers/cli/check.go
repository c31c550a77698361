package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"comanda/handlers/access"
	"comanda/handlers/settings"
	"comanda/store"
)

// checkAddr refuses an address that is not host:port. It refuses one beyond this machine while no account exists, unless
// --insecure is given.
func (c *serveCmd) checkAddr(s *session) error {
	host, err := settings.CheckHostPort("--addr", c.Addr)
	if err != nil || access.IsLoopback(host) && !c.RequireLogin || c.Insecure || c.AdminPasswordFile != "" {
		return err
	}
	has, err := store.HasAccounts(s.ctx, c.DB)
	if err == nil && !has && access.IsLoopback(host) {
		return Usage(errors.New("--require-login asks for a password and there is no account: give --admin-password-file, or set one with `comanda passwd`"))
	}
	if err == nil && !has {
		err = Usage(fmt.Errorf("--addr %s can be reached from other machines and nobody has a password: give --admin-password-file, set one with `comanda passwd`, or use 127.0.0.1; --insecure starts all the same", c.Addr))
	}
	return err
}

var proofs = []string{"A", "B", "C", "D", "relays", "world", "sources", "money", "kills", "power", "disk"}

// checkProofs returns the named proofs as they are spelled, each once, in the order of their naming.
func checkProofs(names []string, all bool) ([]string, error) {
	if all && len(names) > 0 {
		return nil, Usage(fmt.Errorf("prove takes names or --all, not both: --all runs every proof there is"))
	}
	var known []string
	for _, name := range names {
		i := slices.IndexFunc(proofs, func(p string) bool { return strings.EqualFold(p, name) })
		if i < 0 {
			return nil, Usage(fmt.Errorf("there is no proof %q: the proofs are %s", name, strings.Join(proofs, ", ")))
		}
		if !slices.Contains(known, proofs[i]) {
			known = append(known, proofs[i])
		}
	}
	return known, nil
}

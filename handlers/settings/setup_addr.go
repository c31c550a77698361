package settings

import (
	"strings"

	"github.com/alecthomas/kong"

	"comanda/handlers/access"
	"comanda/handlers/settings/cmdline"
)

// SetupFlag is the address of a new installation. Any --addr goes before it, even one that equals the default.
type SetupFlag struct {
	SetupAddr string `placeholder:"HOST:PORT" help:"Where to listen if --addr is not given, also before there is a user. Until there is one, other machines reach only the page that asks for the one-time code."`
}

// AfterApply is called by kong when the flags have their values.
func (f *SetupFlag) AfterApply(parsed *kong.Context) error {
	for _, p := range parsed.Path {
		if p.Flag != nil && p.Flag.Name == "addr" {
			f.SetupAddr = ""
		}
	}
	return nil
}

// CodeFile is where the server on a database keeps the one-time code: shop.code for shop.db.
func CodeFile(db string) string {
	if path := strings.TrimSuffix(cmdline.BesideFile(db), ".toml") + ".code"; path != db {
		return path
	}
	return db + ".code"
}

// Setup is the gate's part of ByCode. --insecure goes before it, and lets orders in without a user.
func (c ServeConfig) Setup() access.Setup {
	if !c.ByCode || c.Insecure {
		return access.Setup{}
	}
	return access.Setup{File: CodeFile(c.DB)}
}

// Package cmdline makes one value of a flag, its environment variable and its line in comanda.toml. It works on any kong
// grammar and knows no command's meaning. The tests of package cli drive it through the real commands.
package cmdline

import "github.com/alecthomas/kong"

// New builds the parser for a grammar. The variables are taken away from kong, which would read the process's own
// environment, and are looked up in environ instead.
func New(grammar any, environ []string, more ...kong.Option) (*kong.Kong, *Environment, error) {
	env := &Environment{environ: environ, values: Variables(environ), used: map[string]string{}}
	k, err := kong.New(grammar, append([]kong.Option{kong.Name("comanda"), kong.NoDefaultHelp(), kong.DefaultEnvars("COMANDA"),
		kong.Exit(func(int) {}), kong.Resolvers(kong.ResolverFunc(env.resolve)), kong.WithBeforeResolve(env.readFile)}, more...)...)
	if err != nil {
		return nil, nil, err
	}
	EachNode(k.Model.Node, func(n *kong.Node) {
		for _, f := range n.Flags {
			f.Tag.Envs = nil // Flag.Envs stays, for the help and for env.resolve
		}
	})
	return k, env, nil
}

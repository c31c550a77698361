package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"comanda/handlers/settings"
	"comanda/handlers/shop/source"
	"comanda/handlers/text/textfile"
)

type sourceTestCmd struct {
	Name   string   `arg:"" help:"The source's name in the settings."`
	Header []string `env:"-" sep:"none" placeholder:"'NAME: VALUE'" help:"A header that came with the body. Can be given more than once."`
	Asked  string   `env:"-" placeholder:"FILE" help:"The vendor's answer to the lookup, for sources that need one."`
	fileFlag
}

// mostBody is how large a delivery or an answer may be, as at the server.
const mostBody = 1 << 20

// Run says in its last line that nothing was sent.
func (c *sourceTestCmd) Run(s *session) error {
	serve, _, err := s.asServer(c.fileFlag)
	sources := serve.AllSources()
	if err != nil {
		if len(sources) == 0 { // a problem elsewhere in the settings does not keep a valid source from being tested
			return settings.Usage(err)
		}
	}
	i := slices.IndexFunc(sources, func(one source.Config) bool { return one.Name == c.Name })
	if i < 0 {
		return settings.Usage(noSource(c.Name, sources))
	}
	t := trial{session: s, source: sources[i], targets: serve.Remote.Targets, workflows: serve.Remote.Workflows}
	if err := t.read(c); err != nil {
		return err
	}
	t.signature()
	if err := t.orders(); err != nil {
		return err
	}
	if !t.source.AddsTickets() {
		for _, warning := range settings.StillPacked(sources[i:i+1], serve.Remote) {
			t.line("warning", warning)
		}
	}
	s.printf("nothing was sent\n")
	return nil
}

func noSource(name string, sources []source.Config) error {
	var names []string
	for _, one := range sources {
		names = append(names, one.Name)
	}
	if len(names) == 0 {
		return fmt.Errorf("there is no source %q, since the settings have none: write a [[source]] into comanda.toml, or name that file by --config", name)
	}
	return fmt.Errorf("there is no source %q: the settings have %s", name, strings.Join(names, ", "))
}

// read takes the delivery from the standard input, and the answer to its look-up from a file.
func (t *trial) read(c *sourceTestCmd) error {
	if t.program.Stdin == nil {
		return settings.Usage(errors.New("give a message's body on the standard input: comanda source test " + c.Name + " < body.json"))
	}
	text, err := readAtMost(t.program.Stdin, "the message")
	if err != nil {
		return err
	}
	if t.header, t.body, err = source.ReadSaved(text); err != nil {
		return settings.Usage(err)
	}
	for _, line := range c.Header {
		name, value, ok := strings.Cut(line, ":")
		if !ok {
			return settings.Usage(fmt.Errorf("--header takes a name and a value, such as 'X-Shopify-Topic: orders/paid', not %q", line))
		}
		t.header.Set(strings.TrimSpace(name), strings.TrimSpace(value))
	}
	if c.Asked == "" {
		return nil
	}
	f, err := os.Open(c.Asked)
	if err != nil {
		return settings.Usage(fmt.Errorf("--asked: %w", err))
	}
	defer f.Close()
	t.asked, err = readAtMost(f, "the answer in "+c.Asked)
	return err
}

func readAtMost(r io.Reader, what string) ([]byte, error) {
	text, err := io.ReadAll(io.LimitReader(r, mostBody+1))
	if err == nil && len(text) > mostBody {
		err = settings.Usage(fmt.Errorf("%s is larger than 1 MiB, and a server refuses it", what))
	}
	return textfile.Decode(text), err
}

package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"comanda/handlers/shop/source"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/platform"
	"comanda/store/shop"
)

type sourceSaveCmd struct {
	ID    int64  `arg:"" name:"id" help:"The message's number, as source list shows it."`
	File  string `arg:"" optional:"" help:"The new file to write. Without one the message is printed."`
	Asked string `env:"-" placeholder:"FILE" help:"Write the vendor's answer to the lookup into this new file, for source test --asked."`
	fileFlag
}

// Run writes a delivery as `comanda source test` reads it. It may hold a customer's name and address, so the files are
// private.
func (c *sourceSaveCmd) Run(s *session) error {
	var d shop.Delivery
	err := s.view(c.DB, fmt.Sprintf("there is no message %d in %s: see `comanda source list NAME`", c.ID, db.Redact(c.DB)), func(tx *outbox.Tx) (err error) {
		if d, err = shop.In(tx).Delivery(c.ID); err != nil || d.Batch == 0 {
			return err
		}
		whole, err := shop.In(tx).Delivery(d.Batch) // its mapping sees a part together with the whole
		if err == nil && !whole.Dropped {
			whole.Asked, d = d.Asked, whole
		}
		return err
	})
	switch {
	case err != nil:
		return err
	case d.Dropped:
		return fmt.Errorf("the body of message %d was dropped, as keep-bodies says: have the shop's system send it again", c.ID)
	case c.Asked != "" && d.Asked == nil:
		return fmt.Errorf("message %d has no answer to a lookup: leave out --asked", c.ID)
	}
	headers := map[string]string{}
	if err := json.Unmarshal(d.Headers, &headers); err != nil {
		return fmt.Errorf("the headers of message %d can't be read: %w", c.ID, err)
	}
	if c.Asked != "" {
		if err := writeNew(c.Asked, d.Asked); err != nil {
			return err
		}
	}
	text := source.WriteSaved(headers, d.Body)
	switch {
	case c.File != "":
		if err := writeNew(c.File, text); err != nil {
			return err
		}
		s.printf("try it with: comanda source test %s < %s\n", d.Source, s.show(c.File))
	case s.program.Terminal:
		for line := range strings.Lines(string(text)) {
			s.printf("%s\n", s.show(strings.TrimRight(line, "\r\n")))
		}
	default:
		_, err = s.data().Write(text)
	}
	return err
}

// writeNew writes a file that only its owner may read, and none over another one.
func writeNew(path string, text []byte) error {
	f, err := platform.CreatePrivate(path)
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%s is there already: take another name, or remove it first", path)
	}
	if err != nil {
		return err
	}
	_, err = f.Write(text)
	return errors.Join(err, f.Close())
}

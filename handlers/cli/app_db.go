package cli

import (
	"fmt"

	"comanda/store"
	"comanda/store/appdb"
	"comanda/store/outbox"
)

type appDBCmd struct {
	Status appDBStatusCmd `cmd:"" help:"Show which file is read, and how many of its rows are unread."`
	Start  appDBStartCmd  `cmd:"" help:"Choose what becomes of the rows that comanda has found in a new or a replaced file."`
	Detach appDBDetachCmd `cmd:"" help:"Stop reading the file, so that timeouts and steps no longer wait for it."`
}

type appDBStatusCmd struct {
	fileFlag
	jsonFlag
}

func (c *appDBStatusCmd) Run(s *session) error {
	var status appdb.Status
	err := s.withFile(c.DB, func(db *store.DB) (err error) {
		status, err = appdb.StatusOf(s.ctx, db.DB)
		return err
	})
	if err != nil {
		return err
	}
	if c.JSON {
		return s.json(status)
	}
	path := s.show(status.Path)
	switch {
	case status.Path == "":
		s.printf("this database reads no application's file: give comanda serve --app-db\n")
	case status.Error != "" && status.FromServer:
		return fmt.Errorf("%s can't be read by the running server: %s; check its user, mounts and sandbox", path, s.show(status.Error))
	case status.Error != "":
		return fmt.Errorf("%s can't be read: %s", path, s.show(status.Error))
	case status.AwaitsChoice && status.FromServer:
		s.printf("%s waits for `comanda app-db start --rows new` or `--rows all`; run that as the server's user and with its mounts\n", path)
	case status.AwaitsChoice:
		s.printf("%s waits for `comanda app-db start --rows new` or `--rows all`; unread rows: %d, of the first look: %d\n",
			path, status.Unread, status.Found)
	case !status.HasTable:
		s.printf("%s has no table comanda_outbox yet\n", path)
	case status.FromServer:
		s.printf("%s is read by the running server; to count its unread rows, run this as the server's user and with its mounts\n", path)
	default:
		s.printf("%s; unread rows: %d\n", path, status.Unread)
	}
	if status.Warning != "" {
		s.printf("warning: %s\n", s.show(status.Warning))
	}
	return nil
}

type appDBStartCmd struct {
	Rows string `required:"" enum:"new,all" placeholder:"WHICH" help:"With new, those rows are never sent. With all they are, so choose it only if no other comanda has sent them."`
	fileFlag
	jsonFlag
}

func (c *appDBStartCmd) Run(s *session) error {
	var skipped int
	err := s.withFile(c.DB, func(db *store.DB) (err error) {
		skipped, err = appdb.Choose(s.ctx, db.DB, c.Rows == "all", who())
		return err
	})
	switch {
	case err != nil:
		return err
	case c.JSON:
		return s.json(map[string]int{"skipped": skipped})
	case c.Rows == "all":
		s.printf("comanda sends every row of the table that it does not know yet\n")
	default:
		s.printf("rows skipped: %d; comanda sends those that were added since it found them\n", skipped)
	}
	return nil
}

type appDBDetachCmd struct {
	fileFlag
	jsonFlag
}

func (c *appDBDetachCmd) Run(s *session) error {
	var path string
	err := s.update(c.DB, func(tx *outbox.Tx) (err error) {
		path, err = appdb.Detach(tx, who())
		return err
	})
	switch {
	case err != nil:
		return err
	case c.JSON:
		return s.json(map[string]string{"detached": path})
	case path == "":
		s.printf("this database reads no application's file\n")
	default:
		s.printf("%s is no longer read, until a process starts with --app-db or Config.AppDB\n", s.show(path))
	}
	return nil
}

// refuseUnreadRows precedes a catch-up.
func refuseUnreadRows(s *session, path string) error {
	return s.withFile(path, func(db *store.DB) error { return appdb.RefuseUnread(s.ctx, db.DB) })
}

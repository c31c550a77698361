package appdb

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
)

// asServer gives the reader a holder and a row in deployments, as a start does.
func (s *scene) asServer() *outbox.Holder {
	holder, err := s.db.NewHolder(s.t.Context(), 1)
	noError(s.t, err)
	s.t.Cleanup(func() { _ = holder.Close() })
	outboxtest.Update(s.t, s.db, func(tx *outbox.Tx) error {
		return outbox.SQL(tx).Do(`INSERT INTO deployments (holder, start, settings) VALUES ($1, 1, '{"is_server":true}')`, holder.ID)
	})
	s.ReportAs(holder.ID)
	return holder
}

func (s *scene) statusNow() Status {
	status, err := statusNow(s.t.Context(), s.db)
	noError(s.t, err)
	return status
}

// The file is moved between the server's read and the status, so the two see different things, as they do across a sandbox.
func TestStatusIsTheRunningServers(t *testing.T) {
	s := newScene(t, createTable)
	holder := s.asServer()
	s.wantKeys("")
	commits := s.db.Commits()
	s.wantKeys("")
	if s.db.Commits() != commits {
		t.Error("an unchanged report was written again")
	}
	if s.column(`SELECT settings ->> 'is_server' FROM deployments`, "") != "1" {
		t.Error("the report has replaced the server's settings")
	}
	s.exec(insert("a"))
	s.wantUnread(1)

	noError(t, os.Rename(s.app, s.app+".hidden"))
	status := s.statusNow()
	if status.Error != "" || status.Unread != -1 || !status.FromServer {
		t.Errorf("only the server sees the file, and the status is %+v", status)
	}

	if s.sync() == nil {
		t.Fatal("a missing file was read")
	}
	noError(t, os.Rename(s.app+".hidden", s.app))
	status = s.statusNow()
	if status.Error == "" || !status.FromServer {
		t.Errorf("the server does not see the file, and the status is %+v", status)
	}

	noError(t, holder.Close())
	s.wantUnread(1)
}

func TestURLIsNoPath(t *testing.T) {
	s := newScene(t, createTable)
	for _, url := range []string{
		"mysql://shop:secret@db/shop", "MYSQL2://shop:secret@db", "jdbc:mysql://db/shop?password=secret",
		"shop:secret@tcp(db:3306)/shop", "file:app.db?key=secret", "sqlite:///secret.db", "/srv/mysql:/shop:secret@db/shop",
		`C:\srv\mysql:\shop:secret@db\shop`, "postgresql+asyncpg://shop:secret@db",
		"host=db password=secret", "mysql:host=db;password=secret", "Server=db;Pwd=secret", "//shop:secret@db/shop",
	} {
		_, err := New(t.Context(), s.db, Options{Path: url})
		if err == nil || !strings.Contains(err.Error(), "not a URL") || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: %v", url, err)
		}
	}
	paths := []string{`C:\shop\app.db`, "c:/shop/app.db", "C://app.db", `\\?\C:\app.db`, "/srv/2027-01-04T10:00/app.db", "profile:1.db"}
	oddFolder := filepath.Join(t.TempDir(), "backup:")
	err := os.Mkdir(oddFolder, 0o700)
	if err == nil { // Windows allows no such name
		paths = append(paths, filepath.Join(oddFolder, "app.db"))
		execIn(t, filepath.Join(oddFolder, "app.db"), createTable)
	}
	for _, path := range paths {
		if RefuseURL(path) != nil {
			t.Errorf("%s was taken for a URL", path)
		}
	}
}

func TestStoredURLIsHidden(t *testing.T) {
	s := newScene(t, createTable)
	const stored = "/srv/mysql:/shop:secret@db/shop"
	outboxtest.Update(t, s.db, func(tx *outbox.Tx) error {
		err := tx.Log("ana", "app db detached", "", stored)
		if err != nil {
			return err
		}
		return outbox.SQL(tx).Do(`UPDATE comanda_app_db SET path = $1`, stored)
	})
	shown := []any{s.sync(), s.Problems()[0].String(), s.statusNow()}
	outboxtest.Update(t, s.db, func(tx *outbox.Tx) error {
		path, err := Detach(tx, "ana")
		shown = append(shown, path)
		return err
	})
	shown = append(shown, outboxtest.View(t, s.db, func(tx *outbox.Tx) ([]outbox.OperatorAction, error) { return tx.OperatorLog(0, 10) }))
	for _, one := range shown {
		text := fmt.Sprint(one)
		if strings.Contains(text, "secret") || !strings.Contains(text, db.HiddenURL) {
			t.Errorf("the URL is not hidden in %s", text)
		}
	}
}

package store

import (
	"slices"
	"testing"

	"comanda/schema"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/lab/pgtest"
	"comanda/store/login"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
)

// beforeHoldByDefault is a file of schema 105. Its send token was made without a hold.
func beforeHoldByDefault(t *testing.T) string {
	pgtest.FileOnly(t, "migrates and restores files")
	path := outboxtest.EmptyPath(t)
	all := steps(t)
	mustMigrate(t, path, all[:slices.IndexFunc(all, func(s schema.Step) bool { return s.Version == 106 })])
	app := raw(t, path)
	mustExec(t, app, `INSERT INTO tokens (name, role, secret, created_at) VALUES ('page', 'send', randomblob(32), 1), ('reader', 'view', randomblob(32), 1)`)
	noError(t, app.Close())
	return path
}

func TestOlderSendTokensHoldRefunds(t *testing.T) {
	db := open(t, beforeHoldByDefault(t), db.Options{})
	wantNumber(t, db, 1, `SELECT count(*) FROM tokens WHERE hold_refunds = 1 AND name = 'page'`)
	wantNumber(t, db, 1, `SELECT count(*) FROM tokens WHERE hold_refunds = 0 AND name = 'reader'`)
}

// A restore carries the tokens over from the file that it replaces, which it does not migrate.
func TestRestoreOverAnOlderFileHoldsRefunds(t *testing.T) {
	older := beforeHoldByDefault(t)
	upgraded := outboxtest.EmptyPath(t)
	noError(t, copyInUse(t.Context(), older, upgraded))
	db := open(t, upgraded, db.Options{})
	backupFile := backupOf(t, db).File
	noError(t, db.Update(t.Context(), func(tx *outbox.Tx) error {
		return errOf(login.In(tx).PutToken(login.Token{Name: "server", Role: login.RoleSend}, secretOf("server"), ""))
	}))
	noError(t, db.Close())

	for replaced, want := range map[string]string{
		older:    "; page send, refunds wait, reader view; key ",
		upgraded: "; page send, refunds wait, reader view, server send; key ",
	} {
		if _, keys, _ := restoreKeys(t, backup.RestoreRequest{From: backupFile, To: replaced}); keys != want {
			t.Errorf("the restored file has %q, want %q", keys, want)
		}
	}
}

package repair_test

import (
	"os"
	"testing"

	"comanda/store"
	"comanda/store/backup"
	"comanda/store/lab/filetest"
	"comanda/store/lab/storetest"
	"comanda/store/outbox"
	"comanda/store/restore"
)

// No lookup under the older shop's name finds an interim shop's requests. A change of name sends each ticket of the gap to a person.
func TestRestoreOverARepairedInterimShop(t *testing.T) {
	const renamedSinceRestore = `SELECT count(*) FROM operator_log WHERE act = 'shop.named' AND seq > (SELECT max(seq) FROM epochs)`
	older := newShop(t)
	s := &shopFile{T: t, path: storetest.File(t, "comanda.db")}
	s.exec(`UPDATE shop SET name = 'interim'; UPDATE schema_steps SET applied_at = applied_at + 1`)
	lost := backup.LineageAt(t.Context(), older.path)
	s.update(func(tx *outbox.Tx) error { return restore.In(tx).InheritLineage(lost, "ana") })
	s.blank(s.pages("ledger", "leaf")...) // it may have had a refund
	s.repair()
	again := &shopFile{T: t, path: filetest.NewPath(t)}
	noError(t, os.WriteFile(again.path, s.bytes(""), 0o600))

	_, err := store.Restore(t.Context(), backup.RestoreRequest{From: older.path, To: s.path, Who: "ana"}, quick)
	noError(t, err)
	s.want(renamedSinceRestore, "1")

	// This backup knows the interim shop already, which has run again since.
	_, err = store.Restore(t.Context(), backup.RestoreRequest{From: s.path, To: again.path, Who: "ana"}, quick)
	noError(t, err)
	again.want(renamedSinceRestore, "1")
}

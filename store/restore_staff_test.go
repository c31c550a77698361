package store

import (
	"errors"
	"fmt"
	"testing"

	"comanda/schema/till"
	"comanda/store/backup"
	"comanda/store/db"
	"comanda/store/lab/filetest"
	"comanda/store/lab/pgtest"
	"comanda/store/lab/testrun"
	"comanda/store/login"
	"comanda/store/outbox"
)

func TestRestoreKeepsTodaysPINsAndRights(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	testrun.Slow(t, "restores a file")
	database := open(t, filetest.NewPath(t), db.Options{})
	noError(t, database.Update(t.Context(), func(tx *outbox.Tx) error {
		return errors.Join(login.In(tx).SetAccount("ana", login.RoleOperate, oldPassword, ""), login.In(tx).SetAccount("eva", login.RoleCashier, oldPassword, ""),
			errOf(login.In(tx).PutToken(login.Token{Name: "tablet", Role: login.RoleCashier}, secretOf("tablet"), "")),
			errOf(login.In(tx).SetPIN("ana", oldPassword, "")), errOf(login.In(tx).SetPIN("eva", oldPassword, "")))
	}))
	backupFile := backupOf(t, database).File
	noError(t, database.Update(t.Context(), func(tx *outbox.Tx) error {
		for range 10 {
			if _, err := login.In(tx).ChargePIN("ana", true); err != nil {
				return err
			}
		}
		limited := till.Rights{Granted: till.RightReturn}
		return errors.Join(errOf(login.In(tx).SetPIN("eva", "", "")), errOf(login.In(tx).SetRights(till.Cashier{Name: "eva"}, limited, "")),
			login.In(tx).SetAccount("luis", login.RoleCashier, newPassword, ""), errOf(login.In(tx).SetPIN("luis", newPassword, "")),
			errOf(login.In(tx).SetRights(till.Cashier{Name: "luis"}, limited, "")),
			errOf(login.In(tx).SetRights(till.Cashier{Name: "tablet", IsToken: true}, limited, "")))
	}))
	sellers := func(db *DB) (all []login.Seller) {
		noError(t, db.View(t.Context(), func(tx *outbox.Tx) (err error) {
			all, err = login.In(tx).Sellers()
			return err
		}))
		noError(t, db.Close())
		return all
	}
	today := sellers(database)

	_, err := Restore(t.Context(), backup.RestoreRequest{From: backupFile, To: database.Path()}, db.Options{})
	noError(t, err)
	restored := sellers(open(t, database.Path(), db.Options{MustExist: true}))
	if !today[0].PINLocked || fmt.Sprint(restored) != fmt.Sprint(today) {
		t.Errorf("restored %+v\ntoday    %+v", restored, today)
	}
}

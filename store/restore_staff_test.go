package store

import (
	"errors"
	"fmt"
	"testing"

	"comanda/schema/till"
	"comanda/store/internal/filetest"
	"comanda/store/pgtest"
	"comanda/store/testrun"
)

func TestRestoreKeepsTodaysPINsAndRights(t *testing.T) {
	pgtest.FileOnly(t, "backups")
	testrun.Slow(t, "restores a file")
	db := open(t, filetest.NewPath(t), Options{})
	noError(t, db.Update(t.Context(), func(tx *Tx) error {
		return errors.Join(tx.SetAccount("ana", RoleOperate, oldPassword, ""), tx.SetAccount("eva", RoleCashier, oldPassword, ""),
			errOf(tx.AddToken("tablet", RoleCashier, secretOf("tablet"), "")),
			errOf(tx.SetPIN("ana", oldPassword, "")), errOf(tx.SetPIN("eva", oldPassword, "")))
	}))
	backup := backupOf(t, db).File
	noError(t, db.Update(t.Context(), func(tx *Tx) error {
		for range 10 {
			if _, err := tx.ChargePIN("ana", true); err != nil {
				return err
			}
		}
		limited := till.Rights{Granted: till.RightReturn}
		return errors.Join(errOf(tx.SetPIN("eva", "", "")), errOf(tx.SetRights(till.Cashier{Name: "eva"}, limited, "")),
			tx.SetAccount("luis", RoleCashier, newPassword, ""), errOf(tx.SetPIN("luis", newPassword, "")),
			errOf(tx.SetRights(till.Cashier{Name: "luis"}, limited, "")),
			errOf(tx.SetRights(till.Cashier{Name: "tablet", IsToken: true}, limited, "")))
	}))
	sellers := func(db *DB) (all []Seller) {
		noError(t, db.View(t.Context(), func(tx *Tx) (err error) {
			all, err = tx.Sellers()
			return err
		}))
		noError(t, db.Close())
		return all
	}
	today := sellers(db)

	_, err := Restore(t.Context(), RestoreRequest{From: backup, To: db.Path()}, Options{})
	noError(t, err)
	restored := sellers(open(t, db.Path(), Options{MustExist: true}))
	if !today[0].PINLocked || fmt.Sprint(restored) != fmt.Sprint(today) {
		t.Errorf("restored %+v\ntoday    %+v", restored, today)
	}
}

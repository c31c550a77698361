package recovery

import (
	"encoding/json"
	"errors"
	"os"
	"testing"

	"comanda/handlers/settings"
	"comanda/store"
	"comanda/store/db"
	"comanda/store/lab/storetest"
	"comanda/store/login"
	"comanda/store/outbox"
)

func TestAStartDoesNotOpenAShopThatHadAnOwner(t *testing.T) {
	for name, isRemoved := range map[string]bool{"the row is lost": false, "a person has removed the user": true} {
		t.Run(name, func(t *testing.T) {
			must := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			db, err := store.Open(t.Context(), storetest.File(t, "shop.db"), db.Options{Readers: 1})
			must(err)
			defer db.Close()
			c := settings.ServeConfig{}
			c.DB = db.Path()
			var kept Guards
			must(db.Update(t.Context(), func(tx *outbox.Tx) (err error) {
				set := login.In(tx).SetAccount("ana", login.RoleOperate, "$argon2id$ana", "ana")
				kept, err = guardsOf(tx, db.Path())
				return errors.Join(set, err)
			}))
			text, _ := json.Marshal(kept) // its fields always can be
			must(os.WriteFile(guardsFile(c), text, 0o600))
			if isRemoved {
				must(db.Update(t.Context(), func(tx *outbox.Tx) error {
					_, err := login.In(tx).RemoveAccount("ana", "ana")
					return err
				}))
			}
			storetest.Exec(t, db.Path(), `DELETE FROM accounts`)

			if loss := lossOfOwner(t.Context(), c, db.Path()); loss.MayRepair() == isRemoved {
				t.Errorf("the loss is %v", loss)
			}
			_, err = KeepLogin(t.Context(), db, c)
			must(err)
			hasUser, err := login.HasAccounts(t.Context(), db.Path())
			must(err)
			if hasUser == isRemoved {
				t.Errorf("it has a user: %t", hasUser)
			}
		})
	}
}

package login

import (
	"crypto/sha256"
	"testing"

	"github.com/google/go-cmp/cmp"

	"comanda/store/db"
	"comanda/store/lab/pgtest"
)

// The tokens of a file of schema 10 are what they were, and a token that can only send orders finds room beside them.
func TestTokensOfAnOlderFile(t *testing.T) {
	pgtest.FileOnly(t, "schema steps before PostgreSQL's first")
	path, secret := newPath(t), sha256.Sum256([]byte("t"))
	mustMigrate(t, path, steps(t)[:10])
	old := raw(t, path)
	mustExec(t, old, `INSERT INTO tokens (name, role, secret, created_at, used_at) VALUES ('box', 'operate', randomblob(32), 1, 2)`)
	if _, err := old.Exec(`INSERT INTO tokens (name, role, secret, created_at) VALUES ('prometheus', 'view', $1, 3)`, secret[:]); err != nil {
		t.Fatal(err)
	}
	if err := old.Close(); err != nil {
		t.Fatal(err)
	}
	db := open(t, path, db.Options{})
	update(t, db, func(tx *Tx) error {
		_, err := tx.PutToken(Token{Name: "till", Role: RoleSend}, sha256.Sum256(nil), "w")
		return err
	})
	var names []string
	var found Token
	err := db.View(t.Context(), func(tx *Tx) error {
		all, err := tx.Tokens()
		for _, one := range all {
			names = append(names, one.Name+" "+one.Role)
		}
		if err == nil {
			found, _, err = tx.Token(secret)
		}
		return err
	})
	if diff := cmp.Diff([]string{"box operate", "prometheus view", "till send"}, names); err != nil || diff != "" || found.Name != "prometheus" || found.CreatedAt != 3 {
		t.Errorf("%v, %+v, %s", err, found, diff)
	}
}

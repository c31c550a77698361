package store

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"comanda/store/db"
	"comanda/store/outbox"
)

// Parts that share round trips each get their own answers and sequence numbers, also when they nest or fail.
func TestPartsKeepTheirOwnResults(t *testing.T) {
	database, _ := openOnServer(t)
	texts := []string{"", "a", "7", "\"\\\n\x01", "ñ"}
	echo := func(tx *outbox.Tx) error {
		sql := outbox.SQL(tx)
		got, err := outbox.Map(tx, texts, func(text string) (string, error) {
			both, err := outbox.Map(tx, []string{text, text + "!"}, func(text string) (echoed string, err error) {
				_, err = sql.Find(`SELECT value ->> 0`+db.InRows, []any{db.RowList([][]string{{text}})}, &echoed)
				return echoed, err
			})
			return strings.TrimPrefix(both[1], both[0]) + both[0], err
		})
		for i, text := range texts {
			if got[i] != "!"+text {
				t.Errorf("asked for %q, and got %q", text, got[i])
			}
		}
		return err
	}
	noError(t, database.View(t.Context(), func(tx *outbox.Tx) error { return errors.Join(echo(tx), echo(tx)) }))
	noError(t, database.Update(t.Context(), func(tx *outbox.Tx) error {
		seqs, err := outbox.Map(tx, texts, func(string) (int64, error) { return outbox.SQL(tx).Seq() })
		if len(slices.Compact(slices.Clone(seqs))) != len(texts) {
			t.Errorf("the sequence numbers are %v", seqs)
		}
		return errors.Join(err, echo(tx))
	}))
	err := database.Update(t.Context(), func(tx *outbox.Tx) error {
		_ = tx.Together(func() error { return tx.Log("test", "lost", "", "") }, func() error { return outbox.SQL(tx).ExecAll([]string{`SELECT 1 / 0`}) })
		return nil
	})
	if lost := rowsOf(t, database, `SELECT id FROM operator_log WHERE action = 'lost'`); err == nil || lost != nil {
		t.Errorf("after a part has failed: %v, and the rows %v", err, lost)
	}
}

// A job that fails midway on a server does not claim that nothing was written.
func TestTurnsTellHowFarTheyCame(t *testing.T) {
	database, _ := openOnServer(t)
	err := database.InTurns(t.Context(), 3, func(tx *outbox.Tx, i int) error {
		if i == 2 {
			return db.ErrBusy
		}
		return tx.Log("test", "turn", "", fmt.Sprint(i))
	})
	done := rowsOf(t, database, `SELECT detail FROM operator_log WHERE action = 'turn'`)
	if !errors.Is(err, db.ErrUnknownOutcome) || errors.Is(err, db.ErrBusy) || !strings.Contains(err.Error(), "2 of its 3") || len(done) != 2 {
		t.Errorf("%v, with %q done", err, done)
	}
}

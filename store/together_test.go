package store

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"comanda/store/internal/engine"
	"comanda/store/internal/outbox"
)

// Parts that share round trips each get their own answers and sequence numbers, also when they nest or fail.
func TestPartsKeepTheirOwnResults(t *testing.T) {
	db, _ := openOnServer(t)
	texts := []string{"", "a", "7", "\"\\\n\x01", "ñ"}
	echo := func(tx *Tx) error {
		sql := outbox.SQL(tx.outboxTx)
		got, err := Map(tx, texts, func(text string) (string, error) {
			both, err := Map(tx, []string{text, text + "!"}, func(text string) (echoed string, err error) {
				_, err = sql.Find(`SELECT value ->> 0`+engine.InRows, []any{engine.RowList([][]string{{text}})}, &echoed)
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
	noError(t, db.View(t.Context(), func(tx *Tx) error { return errors.Join(echo(tx), echo(tx)) }))
	noError(t, db.Update(t.Context(), func(tx *Tx) error {
		seqs, err := Map(tx, texts, func(string) (int64, error) { return outbox.SQL(tx.outboxTx).Seq() })
		if len(slices.Compact(slices.Clone(seqs))) != len(texts) {
			t.Errorf("the sequence numbers are %v", seqs)
		}
		return errors.Join(err, echo(tx))
	}))
	err := db.Update(t.Context(), func(tx *Tx) error {
		_ = tx.Together(func() error { return tx.Log("test", "lost", "", "") }, func() error { return outbox.SQL(tx.outboxTx).ExecAll([]string{`SELECT 1 / 0`}) })
		return nil
	})
	if lost := rowsOf(t, db, `SELECT id FROM operator_log WHERE action = 'lost'`); err == nil || lost != nil {
		t.Errorf("after a part has failed: %v, and the rows %v", err, lost)
	}
}

// A job that fails midway on a server does not claim that nothing was written.
func TestTurnsTellHowFarTheyCame(t *testing.T) {
	db, _ := openOnServer(t)
	err := db.InTurns(t.Context(), 3, func(tx *Tx, i int) error {
		if i == 2 {
			return ErrBusy
		}
		return tx.Log("test", "turn", "", fmt.Sprint(i))
	})
	done := rowsOf(t, db, `SELECT detail FROM operator_log WHERE action = 'turn'`)
	if !errors.Is(err, ErrUnknownOutcome) || errors.Is(err, ErrBusy) || !strings.Contains(err.Error(), "2 of its 3") || len(done) != 2 {
		t.Errorf("%v, with %q done", err, done)
	}
}

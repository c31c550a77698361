package prune

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"comanda/store/lab/pgtest"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
)

func TestPruningOwnTicketsScansNoTable(t *testing.T) {
	pgtest.FileOnly(t, "SQLite's plans")
	db := outboxtest.OnOutbox(func(db *outbox.DB) *DB { return On(db, Shop{}) }).New(t)
	texts := append([]string{sqlOwnSlice, sqlOwnTickets, sqlDropPrivateLetters}, sqlThinOwn...)
	for _, text := range slices.Concat(texts, sqlDeleteOwn, sqlDropStepRequests) {
		plan := outboxtest.Plan(t, db, text)
		if strings.Contains(strings.ReplaceAll(plan, "SCAN json_each", ""), "SCAN ") || strings.Contains(plan, "TEMP B-TREE") {
			t.Errorf("%s\n%s", text, plan)
		}
	}
}

func TestLargeTicketsGoInSmallSets(t *testing.T) {
	e := ownEffect{rows: ByClockAlone(10, 0)}
	var slice []ownTicket
	for id := range int64(5) {
		slice = append(slice, ownTicket{id: id + 1, done: true, bytes: setBytes / 2})
	}
	if got := fmt.Sprint(e.setsOf(Job{}, slice)); got != "[[1 2] [3 4] [5]]" {
		t.Errorf("sets %s", got)
	}
}

func TestWalkEndsAtASliceOfYoungTickets(t *testing.T) {
	e := ownEffect{requests: Horizon{youngSeq: 20}, rows: Horizon{youngSeq: 10}}
	for lowest, want := range map[int64]bool{0: true, 19: true, 20: false} {
		if got := e.mayHoldOld([]ownTicket{{seq: 30}, {seq: lowest}}); got != want {
			t.Errorf("a slice whose lowest sequence number is %d: %v", lowest, got)
		}
	}
}

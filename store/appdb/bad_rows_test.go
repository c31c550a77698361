package appdb

import (
	"strings"
	"testing"

	"comanda/store/appdb/apptable"
	"comanda/store/outbox"
	"comanda/store/outbox/outboxtest"
)

const insertBad = `INSERT INTO comanda_outbox VALUES (NULL, 'A', 'mail', '{', 'bad');`

func setPayload(text string) string {
	return `UPDATE comanda_outbox SET payload = '` + text + `' WHERE idempotency_key = 'bad';`
}

// reread is a read for which the bad rows are due.
func (s *scene) reread() {
	s.t.Helper()
	s.rereadAt = 0
	noError(s.t, s.sync())
}

func (s *scene) wantLetters(states string) {
	s.t.Helper()
	got := s.column(`SELECT status FROM outbox WHERE effect_type = 'comanda.row' ORDER BY id`, " ")
	if got != states {
		s.t.Fatalf("the dead letters are %q, want %q", got, states)
	}
}

func TestCorrectedRowIsSentOnce(t *testing.T) {
	const later = verifiedRows + 100
	for _, c := range []struct {
		name    string
		changes []string
		letters string
		sent    int64
	}{
		{"unchanged", nil, "dead", 0},
		{"corrected", []string{setPayload(`{}`)}, "discarded", 1},
		{"corrected with its key", []string{`UPDATE comanda_outbox SET payload = '{}', idempotency_key = 'good' WHERE id = 1`},
			"discarded", 1},
		{"deleted", []string{`DELETE FROM comanda_outbox WHERE id = 1`}, "dead", 0},
		{"inserted again", []string{`DELETE FROM comanda_outbox WHERE id = 1;` + insertBad + setPayload(`{}`)}, "discarded", 1},
		{"bad in another way", []string{setPayload(`[`)}, "discarded dead", 0},
		{"bad as at first, then corrected", []string{setPayload(`[`), setPayload(`{`), setPayload(`{}`)}, "discarded discarded", 1},
		{"another row with its id",
			[]string{`UPDATE comanda_outbox SET payload = '{}', aggregate_id = 'B', idempotency_key = 'b' WHERE id = 1`}, "dead", 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			s := newScene(t, createTable)
			s.exec(insertBad + insertIDs("k", 2, 1+later))
			noError(t, s.sync())
			for _, change := range c.changes {
				s.exec("BEGIN;" + change + ";COMMIT")
				s.reread()
			}
			commits := s.db.Commits()
			s.reread()
			if s.db.Commits() != commits {
				t.Error("an idle reader has written")
			}
			s.wantLetters(c.letters)
			s.wantTickets(later + c.sent)
		})
	}
}

func TestManyCorrectionsAreNoHistory(t *testing.T) {
	s := newScene(t, createTable)
	s.exec("BEGIN;" + insertIDs("k", 1, 450) + `UPDATE comanda_outbox SET payload = '{'; COMMIT`)
	noError(t, s.sync())
	advice := s.column(`SELECT detail FROM outbox WHERE id = 1`, "")
	if !strings.Contains(advice, "Correct that row") || strings.Contains(advice, "new key") {
		t.Errorf("the advice is: %s", advice)
	}
	s.exec(`UPDATE comanda_outbox SET payload = '{}'`)
	noError(t, s.sync())
	s.wantTickets(450)
	outboxtest.WantNumber(t, s.db, 0, `SELECT count(*) FROM outbox WHERE status = 'dead'`)
}

func TestRowThatWasGivenUpStaysUnsent(t *testing.T) {
	discard := func(tx *outbox.Tx) error {
		why := outbox.NewReason("sent by hand", outbox.CauseDiscarded, "reason", "sent by hand")
		return outbox.Discard(tx, outbox.Ticket{ID: 1, Status: outbox.StatusDead}, why)
	}
	const insertWithoutKey = `INSERT INTO comanda_outbox VALUES (NULL, 'A', 'mail', '{}', '');`
	for name, c := range map[string]struct {
		row, correction string
		close           func(*outbox.Tx) error
	}{
		"discarded":     {insertBad, setPayload(`{}`), discard},
		"done by hand":  {insertBad, setPayload(`{}`), func(tx *outbox.Tx) error { return outbox.DoneByHand(tx, 1, badRowType) }},
		"renumbered":    {insertBad, setPayload(`{}`) + `UPDATE comanda_outbox SET id = 0;`, discard},
		"without a key": {insertWithoutKey, `UPDATE comanda_outbox SET idempotency_key = 'bad';`, discard},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t, createTable)
			s.exec(c.row)
			noError(t, s.sync())
			outboxtest.Update(t, s.db, c.close)
			s.exec(c.correction + insert("a"))
			noError(t, s.sync())
			s.wantTickets(1)
		})
	}
	t.Run("all rows are chosen", func(t *testing.T) {
		s := newScene(t, createTable)
		s.exec(insertBad)
		noError(t, s.sync())
		outboxtest.Update(t, s.db, discard)
		s.replace(insertBad + setPayload(`{}`) + insertIDs("x", 5, 24))
		wantError(t, s.sync(), "wait for a choice")
		_, err := Choose(t.Context(), s.db, true, "a test")
		noError(t, err)
		noError(t, s.sync())
		s.wantTickets(20)
	})
	t.Run("skipped", func(t *testing.T) {
		s := newScene(t, createTable+insertBad)
		_, err := Choose(t.Context(), s.db, false, "a test")
		noError(t, err)
		s.exec(setPayload(`{}`) + insert("a"))
		s.wantKeys("a")
	})
}

func TestObjectInAStringIsUnwrapped(t *testing.T) {
	const wrapped = `"{\"n\":1}"`
	const signal = `"{\"run\":\"r\",\"signal\":\"paid\"}"`
	s := newScene(t, createTable)
	// An earlier release has made a ticket of the first row, and a dead letter of the second.
	value := func(text string) apptable.Value { return apptable.Value{Size: int64(len(text)), Text: text} }
	refused := apptable.Row{
		ID: 2, AggregateID: value("A"), EffectType: value("comanda.signal"), Payload: value(signal), Key: value("refused"),
	}
	outboxtest.Update(t, s.db, func(tx *outbox.Tx) error {
		_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: "A", EffectType: "mail", Payload: wrapped, Key: "old"})
		noError(t, err)
		return addDeadLetter(tx, entry{row: refused, fault: errWasRefused})
	})
	s.exec(`INSERT INTO comanda_outbox VALUES (1, 'A', 'mail', '` + wrapped + `', 'old'),
		(2, 'A', 'comanda.signal', '` + signal + `', 'refused'),
		(3, 'A', 'mail', '` + wrapped + `', 'new'), (4, 'A', 'comanda.signal', '` + signal + `', 'signal'),
		(5, 'A', 'mail', '"[1]"', 'array'), (6, 'A', 'mail', '"{"', 'text')`)
	s.wantKeys("oldnewsignalarraytext")
	s.wantLetters("dead")
	got := s.column(`SELECT payload FROM outbox WHERE status = 'pending' ORDER BY id`, " ")
	if got != wrapped+` {"n":1} {"run":"r","signal":"paid"} "[1]" "{"` {
		t.Errorf("the payloads are %s", got)
	}
}

func TestCorrectedRowIsNotSkippedWithAHistory(t *testing.T) {
	s := newScene(t, createTable)
	s.exec(insertBad)
	noError(t, s.sync())
	s.replace(insertBad + setPayload(`{}`) + insertIDs("x", 5, 24))
	wantError(t, s.sync(), "wait for a choice")
	_, err := Choose(t.Context(), s.db, false, "a test")
	noError(t, err)
	s.reread()
	s.wantKeys("bad")
	s.wantLetters("discarded")
}

func TestConflictStaysOpenWhenItsOtherTicketIsPruned(t *testing.T) {
	s := newScene(t, createTable)
	outboxtest.Update(t, s.db, func(tx *outbox.Tx) error {
		_, err := tx.InsertTickets(outbox.NewTicket{AggregateID: "B", EffectType: "mail", Payload: "{}", Key: "a"})
		return err
	})
	s.exec(insert("a"))
	noError(t, s.sync())
	s.wantLetters("dead")
	s.execOwn(`INSERT INTO pruned_keys (effect_key, ticket_id, withdrawn) VALUES ('a', 1, 0)`)
	s.reread()
	s.wantLetters("dead")
}

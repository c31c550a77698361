package outbox

import (
	"context"
	"errors"
	"slices"

	"comanda/store/db"
)

// On PostgreSQL the general claim needs three round trips: it chooses tickets, reads them for the relay to build their
// requests, and commits. Where the requests of a target differ only in key and body, the relay hands in a template instead.
// One statement then chooses the tickets under the write lock, claims them, stores their requests and writes their attempts.
// The optimistic transaction needs no rehearsal for it, since its rows are read after the commit.
// TestBothClaimsWriteTheSameRows in package handlers/app holds it to the general claim.

// Bounds in bytes. The server sends the claimed rows while it holds the write lock.
const (
	smallPayloadText = `16384`  // of one ticket. It also keeps JSON within the depth that Go accepts
	claimBytesText   = `262144` // of all payloads of a claim
)

// Conditions on a row of outbox. For an EXISTS, PostgreSQL might hash the whole table.
const (
	isSmall = `octet_length(payload) <= ` + smallPayloadText

	// isUntried selects the tickets for which the relay's plan can only be a first send.
	isUntried = `attempts = 0 AND wire_key IS NULL AND wire_head IS NULL AND (SELECT 1 FROM attempts WHERE ticket_id = outbox.id LIMIT 1) IS NULL
		AND (SELECT 1 FROM ledger WHERE effect_key = idempotency_key) IS NULL`

	// LastCatchUp is the sequence number above which no restore or failover concerns an application's ticket, as in PastEveryGap.
	LastCatchUp = `(SELECT coalesce(max(coalesce(caught_up_seq, 9223372036854775807)), -1) FROM epochs WHERE id > 0)`

	// needsGeneral selects the tickets that Tx.together would set apart, and large ones.
	needsGeneral = `(crashes >= $8 OR fails_alone <> 0 OR ` + IsImpossible + ` OR NOT ` + isSmall + `)`

	// fitsTemplate selects the tickets whose send needs no decision by the relay. The shop has no gate and no personal data for a
	// ticket that belongs to none of its orders.
	fitsTemplate = `(` + isUntried + ` AND outbox.seq > ` + LastCatchUp + ` AND NOT ` + ofOrder + ` AND NOT ` + stepIsHeld + `
		AND ` + lacksDifference + `)`
)

// The parts of sqlClaimByTemplate. Its arguments are listed in templateArgs, and the first four are those of sqlDelayed.
const (
	// The oldest due tickets, as Tx.due finds them.
	withDue = `due AS MATERIALIZED (SELECT id, in_queue FROM (SELECT id, id AS in_queue FROM (SELECT id ` + fromNew + ` ORDER BY id LIMIT $4) AS new UNION ALL ` + sqlDelayed + `) AS found
		WHERE id NOT IN (SELECT value FROM json_each($5)) ORDER BY in_queue, id LIMIT CAST($6 AS BIGINT) + $7)`

	withJudged = `judged AS MATERIALIZED (SELECT id, row_number() OVER queue AS place, sum(octet_length(payload)) OVER queue AS bytes_so_far,
		` + needsGeneral + ` AS needs_general, ` + fitsTemplate + ` AS fits, ` + isStep + ` AS is_step
		FROM outbox WHERE id = ANY (ARRAY(SELECT id FROM due)) WINDOW queue AS (ORDER BY array_position(ARRAY(SELECT id FROM due ORDER BY in_queue, id), id)))`

	// The claim ends before the first ticket that it can't take, so that none is overtaken. Beyond its limit, that is
	// one which mayBePrefetched would leave out too.
	withChosen = `chosen AS MATERIALIZED (SELECT id, fits FROM judged WHERE place < (SELECT coalesce(min(place), 9223372036854775807) FROM judged
		WHERE needs_general OR bytes_so_far > ` + claimBytesText + ` OR place > $6 AND (is_step OR NOT fits)))`

	isFunction = `$15 = '` + InCode + `'`

	isFitting = `outbox.id = ANY (ARRAY(SELECT id FROM chosen WHERE fits))`

	// setTemplate claims a row and stores its request. It takes a condition, and then endTemplate. A row that fails the condition,
	// or whose key or body is NULL, is only claimed. A payload that is not JSON fails the statement, and the general claim then finds
	// its ticket. A Go function gets the ticket's own key and payload.
	setTemplate = `SET status = 'processing', attempts = min(attempts, 9223372036854775806) + 1,
		claim_token = $10, lease_holder = $11, lease_ms = $12, claimed_at = $2, claimed_seq = $13,
		(wire_key, wire_head, wire_body) = (SELECT coalesce(key, wire_key), CASE WHEN key IS NULL THEN wire_head ELSE $14 END, coalesce(convert_to(body, 'UTF8'), wire_body)
			FROM (SELECT) AS one LEFT JOIN (SELECT
			CASE WHEN ` + isFunction + ` THEN idempotency_key
			ELSE first_wire_key(coalesce((` + SQLShop + `), ''), idempotency_key) END AS key,
			CASE WHEN $9 OR ` + isFunction + ` THEN CAST(CAST(payload AS json) AS text)
			ELSE default_body(payload, aggregate_id, effect_type, idempotency_key) END AS body WHERE `
	endTemplate = ` OFFSET 0) AS request ON key IS NOT NULL AND body IS NOT NULL)`

	// The request is built from the row that is updated, and the due time is checked there, since an application may change
	// its ticket while this statement runs.
	withClaimed = `claimed AS (UPDATE outbox ` + setTemplate + isFitting + endTemplate + `
		WHERE id = ANY (ARRAY(SELECT id FROM chosen)) AND status || '' = 'pending' AND (due_at <= $2 OR due_at > $3 AND due_at <> not_before AND ` + NotHeldBack + `)
		RETURNING ` + claimedColumns + `, CASE WHEN ` + isFitting + ` THEN wire_body END AS body)`

	// Its columns are those of sqlBeginAttempts.
	withAttempts = `begun AS (INSERT INTO attempts (seq, ticket_id, claim_token, kind, target, address, key_ttl_ms, timeout_ms,
		begun_at, boot, boot_ms, clock_synchronised, number)
		SELECT $13 + row_number() OVER (ORDER BY id), id, $10, 'send', $1, $15, $16, $17, $2, $18, $19, $20, attempts FROM claimed WHERE body IS NOT NULL
		RETURNING ticket_id, id AS attempt)`

	// A row with the attempt needsGeneralMark says that the general claim is needed: for the first due ticket, or for one whose update
	// had no effect.
	sqlClaimByTemplate = `WITH ` + withDue + `, ` + withJudged + `, ` + withChosen + `, ` + withClaimed + `, ` + withAttempts + `
		SELECT ` + claimedColumns + `, body, coalesce(CAST((SELECT jsonb_object_agg(ticket_id, attempt) FROM begun) -> CAST(id AS text) AS bigint), 0) FROM claimed
		UNION ALL SELECT 0, '', '', '', '', 0, 0, '', '', '', NULL, 0, NULL, NULL, -1
		WHERE (SELECT needs_general FROM judged WHERE place = 1) OR (SELECT count(*) FROM claimed) < (SELECT count(*) FROM chosen)`
)

const needsGeneralMark = -1

// templateRow is a claimed ticket, with its body and its attempt if the claim has begun its send.
type templateRow struct {
	Ticket
	body    []byte
	attempt int64
}

func scanTemplateRow(scan func(...any) error, row *templateRow) error {
	return scan(append(claimedFields(&row.Ticket), &row.body, &row.attempt)...)
}

// templateClaim is one claim by template.
type templateClaim struct {
	request   ClaimRequest
	rows      []templateRow
	committed bool // though its rows may have been lost with the connection
	ofArrival bool // it goes by sqlClaimArrival
}

// mayClaimByTemplate reports whether a claim is worth trying by its template.
func (d *DB) mayClaimByTemplate(r ClaimRequest) bool {
	return d.OnServer() && r.Template != nil && !d.stateOf(r.Scope.target).needsGeneral.Load()
}

// open reads all that may forbid the claim, and reports whether it can go by its template. These reads seldom change, so the
// optimistic transaction guesses their results and has its commit check them.
func (t *templateClaim) open(tx *Tx, c *Claim, made reading) (bool, error) {
	r := t.request
	*c = tx.emptyClaim(r, made)
	all, kinds, err := tx.checkClaim(c, r)
	if err != nil {
		return false, err
	}
	if c.trimsResults { // the relay must read each step's expression before its send
		return false, nil
	}
	isOrdinary := !c.Paused && c.Halted == NotHalted && !c.Probe && !FailedOver(tx.db)
	hasOwnTypeOnly := slices.Equal(kinds, []string{r.Scope.target})
	leaseOutlastsSend := c.Left().Milliseconds() >= r.Template.Timeout
	if !isOrdinary || !hasOwnTypeOnly || !leaseOutlastsSend {
		return false, nil
	}
	target := all.targets[r.Scope.target]
	c.past = Past{Proven: target.isProvenAt(r.Scope.address), Delivery: target.Delivery}
	return true, nil
}

// write adds the claim's statement to the optimistic transaction.
func (t *templateClaim) write(tx *Tx, c Claim) error {
	text := sqlClaimByTemplate
	if t.ofArrival {
		text = sqlClaimArrival
	} else if t.request.Announced {
		db.AdmitFirst(tx.sql)
	}
	if tx.db.floorsLag.Load() {
		tx.sql.OnCommit(func() { tx.db.floorsLag.Store(false) })
		if _, err := tx.sql.Exec(sqlRaiseFloors); err != nil {
			return err
		}
	}
	args, err := tx.templateArgs(t.request, c.past.Delivery)
	if err != nil {
		return err
	}
	t.rows = nil
	tx.sql.OnCommit(func() { t.committed = true })
	return tx.sql.Later(tx.db.orders.Fill(text), args, func(scan func(...any) error) error {
		var row templateRow
		err := scanTemplateRow(scan, &row)
		t.rows = append(t.rows, row)
		return err
	})
}

// templateArgs returns the arguments of sqlClaimByTemplate.
func (tx *Tx) templateArgs(r ClaimRequest, delivery DeliveryMode) ([]any, error) {
	prefetch := r.prefetchFor(delivery)
	// An arrival takes one number, the claim the next, and each attempt another. Those that find no ticket stay unused.
	firstSeq, err := tx.sql.Seqs(2 + int64(r.Limit+prefetch))
	if err != nil {
		return nil, err
	}
	skipped := tx.db.skipped.at(tx.claimBegan)
	boot, bootMS := tx.boot()
	b := r.Template
	head := storedHead(b.requestFor(nil, nil), b.Target, b.URL)
	return []any{
		r.Scope.target, tx.now, tx.now + LongestWait.Milliseconds(), r.Limit + prefetch + len(skipped), // $1 to $4
		db.IDList(skipped), r.Limit, prefetch, aloneAfter, b.Request.Mapped, // $5 to $9
		r.Token, r.Holder, max(1, r.Lease.Milliseconds()), firstSeq + 1, head, // $10 to $14
		b.Address, b.KeyTTL, b.Timeout, boot, bootMS, Synchronised(tx), // $15 to $20
	}, nil
}

// requestFor fills in a template. key is nil for the part that all tickets share.
func (b *Begin) requestFor(key *string, body []byte) Request {
	request := b.Request
	request.For = b.Address
	request.Body = body
	if key != nil {
		request.Key = *key
	}
	return request
}

// By outbox_processing and attempts_ticket_id.
const sqlClaimedByTemplate = `SELECT ` + claimedColumns + `, wire_body,
	coalesce((SELECT max(a.id) FROM attempts AS a WHERE a.ticket_id = outbox.id AND a.claim_token = $1), 0)
	FROM outbox WHERE status = 'processing' AND claim_token = $1`

var errFailedOverSince = errors.New("the database has failed over since the claim")

// readAgain fetches the rows of a committed claim whose response was lost. Without them its attempts would count as sends in
// doubt, although none has left.
func (t *templateClaim) readAgain(ctx context.Context, database *DB, c Claim) error {
	return database.Update(context.WithoutCancel(ctx), func(tx *Tx) (err error) {
		if tx.Outlived(c) || FailedOver(database) {
			return errFailedOverSince
		}
		t.rows, err = db.Collect(tx.sql, sqlClaimedByTemplate, []any{c.Token}, scanTemplateRow)
		return err
	})
}

// result returns a committed claim with its tickets. If the first due ticket needs another kind of claim, that follows at once,
// so an empty claim still means that nothing is due.
func (t *templateClaim) result(ctx context.Context, db *DB, c Claim) Claim {
	isMarked := t.fill(db, &c)
	if len(c.Tickets) > 0 {
		return c
	}
	var second Claim
	var err error
	switch {
	case t.ofArrival:
		second, err = db.admitAndClaim(ctx, t.request)
	case isMarked:
		second, err = db.Claim(ctx, t.request)
	default:
		return c
	}
	if err != nil { // the first transaction stands, so the next claim must report it
		db.signal()
		return c
	}
	return second
}

// fill gives a claim its rows, notes how the target's next claim must go, and reports whether one of them was needsGeneralMark.
func (t *templateClaim) fill(db *DB, c *Claim) (isMarked bool) {
	state := db.stateOf(t.request.Scope.target)
	c.begun = make(map[int64]Begun, len(t.rows))
	for _, row := range t.rows {
		if row.attempt == needsGeneralMark {
			state.needsGeneral.Store(true)
			isMarked = true
			continue
		}
		c.Tickets = append(c.Tickets, row.Ticket)
		if row.attempt != 0 {
			c.begun[row.ID] = Begun{ID: row.attempt, Request: t.request.Template.requestFor(row.WireKey, row.body)}
		}
	}
	byID(c.Tickets)
	// A ticket that is claimed and not begun costs its worker a commit, which the general claim would have saved.
	if 2*len(c.begun) < len(c.Tickets) {
		state.needsGeneral.Store(true)
	}
	if floorsMayLag(idsOf(c.Tickets)) {
		db.floorsLag.Store(true)
	}
	return isMarked
}

const sqlCountFitting = `SELECT count(*) FROM outbox WHERE ` + isAmong + ` AND ` + isSmall + ` AND ` + fitsTemplate

// reconsiderTemplate is part of a general claim. It lets the target's next claim go by its template again, if that would have
// done for most of these tickets.
func (tx *Tx) reconsiderTemplate(c Claim, r ClaimRequest, tickets []int64) error {
	state := tx.db.stateOf(r.Scope.target)
	if r.Template == nil || !state.needsGeneral.Load() || c.metFailing {
		return nil
	}
	var fitting int
	err := tx.sql.AllowStale(func() error {
		_, err := tx.sql.Find(tx.db.orders.Fill(sqlCountFitting), []any{db.IDList(tickets), tx.now}, &fitting)
		return err
	})
	if err != nil {
		return err
	}
	if 2*fitting > len(tickets) {
		tx.sql.OnCommit(func() { state.needsGeneral.Store(false) })
	}
	return nil
}

// Begun returns the attempt that a claim by template has written for a ticket, and the ticket's past. ok is false if the
// ticket was only claimed.
func (c Claim) Begun(ticket int64) (attempt Begun, past Past, ok bool) {
	attempt, ok = c.begun[ticket]
	return attempt, c.past, ok
}

// On PostgreSQL an application's ticket must be admitted before it is claimed, and that costs as much as the claim. So the claim
// that a notification triggers does both in one UPDATE, if the ticket is the only one that waits and needs nothing but its
// sequence number. For any other it finds nothing, and the schema's function admit_tickets does the work.
// TestBothAdmissionsWriteTheSameRows in relay/internal/lane holds it to that function.

// The parts of sqlClaimArrival. It is given the arguments of sqlClaimByTemplate, and needs none of $3 to $7.
const (
	arrivalSeq = `$13 - 1`

	// admit_tickets deletes old arrivals when it meets a place that is a multiple of 500, so those are left to it.
	withArrival = `arrival AS MATERIALIZED (SELECT min(place) AS place, min(ticket_id) AS ticket_id
		FROM (SELECT place, ticket_id FROM arrivals WHERE seq = 0 ORDER BY place LIMIT 2) AS waiting HAVING count(*) = 1 AND min(place) % 500 <> 0)`

	// No new ticket of its type is overtaken, and no floor has to be lowered.
	isFirstNew = `id = (SELECT id ` + fromAnyNew + ` ORDER BY id LIMIT 1)`

	// Admission would delete a ticket whose key was pruned, and hold one back whose aggregate has a line.
	needsOnlyANumber = `seq = 0 AND (SELECT 1 FROM pruned_keys WHERE effect_key = idempotency_key) IS NULL
		AND (SELECT 1 FROM lines WHERE lines.aggregate_id = outbox.aggregate_id LIMIT 1) IS NULL`

	// The lock keeps the application from changing its ticket after this check. A row that it holds is not awaited, since all
	// writers would wait too. An arrival is no step of a run, since those are inserted with their sequence numbers.
	// The concatenation and the addition hide their columns from the planner, so that it uses the primary key and no other index.
	withPlain = `plain AS MATERIALIZED (SELECT id FROM outbox WHERE id = (SELECT ticket_id FROM arrival) AND effect_type || '' = $1 AND due_at + 0 = 0
		AND ` + isFirstNew + ` AND ` + needsOnlyANumber + ` AND NOT ` + needsGeneral + ` AND ` + isUntried + `
		AND ` + arrivalSeq + ` > ` + LastCatchUp + ` AND NOT ` + ofOrder + ` AND ` + lacksDifference + ` FOR NO KEY UPDATE SKIP LOCKED)`

	withClaimedArrival = `claimed AS (UPDATE outbox ` + setTemplate + `TRUE` + endTemplate + `, seq = ` + arrivalSeq + `
		WHERE id = (SELECT id FROM plain) AND status || '' = 'pending' RETURNING ` + claimedColumns + `, wire_body AS body)`

	withAdmitted = `numbered AS (UPDATE arrivals SET seq = ` + arrivalSeq + ` WHERE seq = 0 AND place = (SELECT place FROM arrival) AND EXISTS (SELECT FROM claimed)),
		in_line AS (INSERT INTO lines (aggregate_id, place, ticket_id) SELECT aggregate_id, 1, id FROM claimed
		WHERE EXISTS (SELECT FROM ordered_types WHERE effect_type = $1))`

	sqlClaimArrival = `WITH ` + withArrival + `, ` + withPlain + `, ` + withClaimedArrival + `, ` + withAdmitted + `, ` + withAttempts + `
		SELECT ` + claimedColumns + `, body, coalesce((SELECT attempt FROM begun), 0) FROM claimed`
)

// arrivalBackoff is how many notifications go without sqlClaimArrival after it has found nothing. An application that commits
// several tickets at once would otherwise pay for a needless commit each time.
const arrivalBackoff = 8

// mayClaimArrival reports whether a claim by template should try sqlClaimArrival. It counts the claim towards the backoff.
func (d *DB) mayClaimArrival(r ClaimRequest) bool {
	if !r.Announced || r.Limit == 0 {
		return false
	}
	return d.stateOf(r.Scope.target).arrivalsToSkip.Add(-1) < 0
}

// admitAndClaim follows a sqlClaimArrival that has found nothing.
func (d *DB) admitAndClaim(ctx context.Context, r ClaimRequest) (Claim, error) {
	d.stateOf(r.Scope.target).arrivalsToSkip.Store(1 + arrivalBackoff) // the first is the claim below
	return d.ClaimWith(ctx, r, nil, func(*Tx, Claim) error { return nil })
}

package outbox

import (
	"cmp"

	"comanda/store/db"
)

// A plain claim takes the oldest due tickets that no other relay is claiming, by FOR UPDATE SKIP LOCKED. Where the requests of a
// target differ only in key and body, the same statement stores them and writes their attempts.
// TestBothClaimsWriteTheSameRows in package handlers/app holds it to the general claim.

// Bounds in bytes. The server sends the claimed rows while it holds the lock.
const (
	smallPayloadText = `16384`  // of one ticket. It also keeps JSON within the depth that Go accepts
	claimBytesText   = `262144` // of all payloads of a claim
)

// Conditions on a row of outbox. For an EXISTS, PostgreSQL might hash the whole table.
const (
	isSmall = `octet_length(payload) <= ` + smallPayloadText

	// LastCatchUp is the sequence number above which no restore or failover concerns an application's ticket, as in PastEveryGap.
	LastCatchUp = `(SELECT coalesce(max(coalesce(caught_up_seq, 9223372036854775807)), -1) FROM epochs WHERE id > 0)`

	// isOrdinary selects the tickets that the ledger, a restore and the shop know nothing of. The shop has no gate and no personal
	// data for a ticket that belongs to none of its orders.
	isOrdinary = `((SELECT 1 FROM ledger WHERE effect_key = idempotency_key) IS NULL AND ` + lacksDifference + ` AND NOT ` + ofOrder + `)`

	// needsNoDecision selects the tickets for which the relay's plan can only be a first send. $2 is the current time.
	needsNoDecision = `(wire_key IS NULL AND wire_head IS NULL AND (SELECT 1 FROM attempts WHERE ticket_id = outbox.id LIMIT 1) IS NULL
		AND (outbox.seq = 0 OR outbox.seq > ` + LastCatchUp + `) AND ` + isOrdinary + ` AND NOT (` + isStep + ` AND ` + stepIsHeld + `))`

	// needsGeneral selects the tickets that Tx.together would set apart, large ones, and those that their admission would delete.
	needsGeneral = `(crashes >= $8 OR fails_alone <> 0 OR ` + IsImpossible + ` OR NOT ` + isSmall + `
		OR seq = 0 AND (SELECT 1 FROM pruned_keys WHERE effect_key = idempotency_key) IS NOT NULL)`
)

// The parts of sqlPlainClaim. Plain.Claim lists its arguments.
const (
	// Another client's ticket gets its sequence number here, if the poll has not admitted it yet. Runs start in the order of commits,
	// which only the admission knows.
	lockFirst = ` AND (seq <> 0 OR $14 <> '` + InWorkflow + `') AND id NOT IN (SELECT value FROM json_each($5))`
	lockRows  = ` LIMIT $4 FOR NO KEY UPDATE SKIP LOCKED`
	withDue   = `due AS MATERIALIZED (SELECT ARRAY(SELECT id FROM (
		SELECT id, id AS in_queue FROM (SELECT id ` + fromAnyNew + lockFirst + ` ORDER BY id` + lockRows + `) AS new
		UNION ALL SELECT id, ` + queuePosition + ` FROM (SELECT id FROM outbox
			WHERE status = 'pending' AND effect_type = $1 AND due_at > 0 AND due_at <= $2` + lockFirst + ` ORDER BY due_at, id` + lockRows + `) AS passed
		) AS found ORDER BY in_queue, id LIMIT $4) AS ids)`

	dueIDs     = `(SELECT ids FROM due)::bigint[]`
	withJudged = `judged AS MATERIALIZED (SELECT id, row_number() OVER queue AS place, sum(octet_length(payload)) OVER queue AS bytes_so_far,
		` + needsGeneral + ` AS needs_general, attempts = 0 AND ` + needsNoDecision + ` AS fits, ` + isStep + ` AS is_step
		FROM outbox WHERE id = ANY (` + dueIDs + `) WINDOW queue AS (ORDER BY array_position(` + dueIDs + `, id)))`

	// The claim ends before the first ticket that it can't take, so that none is overtaken. Beyond its limit, that is
	// one which mayBePrefetched would leave out too.
	withChosen = `chosen AS MATERIALIZED (SELECT id, fits AND $13 <> '' AND ($7 OR NOT is_step) AS begins FROM judged
		WHERE place < (SELECT coalesce(min(place), 9223372036854775807) FROM judged
		WHERE needs_general OR bytes_so_far > ` + claimBytesText + ` OR place > $6 AND (is_step OR NOT fits)))`

	isFunction = `$14 = '` + InCode + `'`

	// A row whose key or body is NULL is only claimed. A payload that is not JSON fails the statement, and the general claim then
	// finds its ticket. A Go function gets the ticket's own key and payload.
	withClaimed = `claimed AS (UPDATE outbox SET status = 'processing', attempts = min(attempts, 9223372036854775806) + 1,
		claim_token = $10, lease_holder = $11, lease_ms = $12, claimed_at = $2,
		seq = CASE seq WHEN 0 THEN ` + db.NextSeq + ` ELSE seq END, claimed_seq = ` + db.NextSeq + `,
		(wire_key, wire_head, wire_body) = (SELECT coalesce(key, wire_key), CASE WHEN key IS NULL THEN wire_head ELSE $13 END, coalesce(convert_to(body, 'UTF8'), wire_body)
			FROM (SELECT) AS one LEFT JOIN (SELECT
			CASE WHEN ` + isFunction + ` THEN idempotency_key ELSE first_wire_key($20, idempotency_key) END AS key,
			CASE WHEN $9 OR ` + isFunction + ` THEN CAST(CAST(payload AS json) AS text)
			ELSE default_body(payload, aggregate_id, effect_type, idempotency_key) END AS body
			WHERE ` + begins + ` OFFSET 0) AS request ON key IS NOT NULL AND body IS NOT NULL)
		WHERE id = ANY (ARRAY(SELECT id FROM chosen)) AND status || '' = 'pending' RETURNING id, ` + begins + ` AND wire_key IS NOT NULL AS is_begun)`
	begins = `outbox.id = ANY (ARRAY(SELECT id FROM chosen WHERE begins))`

	// Its columns are those of sqlBeginAttempts.
	withAttempts = `begun AS (INSERT INTO attempts (seq, ticket_id, claim_token, kind, target, address, key_ttl_ms, timeout_ms,
		begun_at, boot, boot_ms, clock_synchronised, number)
		SELECT ` + db.NextSeq + `, id, $10, 'send', $1, $14, $15, $16, $2, $17, $18, $19, 1 FROM claimed WHERE is_begun RETURNING 1)`

	// The general claim is needed for the first due ticket, for a backoff that a wrong clock has set, and for a row that a user's
	// trigger leaves out.
	sqlPlainClaim = `WITH ` + withDue + `, ` + withJudged + `, ` + withChosen + `, ` + withClaimed + `, ` + withAttempts + `
		SELECT overtaken() WHERE (SELECT needs_general FROM judged WHERE place = 1)
		OR (SELECT id FROM ` + byBackoff + InBackoffAfter + ` AND effect_type = $1 LIMIT 1) IS NOT NULL
		OR (SELECT (count(*), count(*) FILTER (WHERE is_begun)) <> ((SELECT count(*) FROM chosen), (SELECT count(*) FROM begun)) FROM claimed)`
)

// By outbox_processing and attempts_ticket_id. The body is left out where it is the payload.
const sqlPlainlyClaimed = `SELECT ` + claimedColumns + `, nullif(wire_body, convert_to(payload, 'UTF8')),
	coalesce((SELECT a.id FROM attempts AS a WHERE a.ticket_id = outbox.id AND a.claim_token = $1 LIMIT 1), 0)
	FROM outbox WHERE status = 'processing' AND claim_token = $1 ORDER BY ` + db.Sorted + `id`

// MayBePlain reports whether the request is for the tickets of one own effect or workflow, and has nothing else to do.
func (r ClaimRequest) MayBePlain() bool {
	name := r.Scope.target
	isOfOtherType := func(kind string) bool { return kind != name && r.TargetOf[kind] == name }
	isOwnTarget := r.Scope.real && IsOwnEffect(name) && r.TargetOf[name] == name
	hasOtherWork := r.Scope.serves != nil || len(r.Void) > 0
	if !isOwnTarget || hasOtherWork {
		return false
	}
	for kind := range r.TargetOf {
		if isOfOtherType(kind) {
			return false
		}
	}
	return true
}

// Claim fills c with the commit. r must be one that MayBePlain, and have a token.
func (p *Plain) Claim(c *Claim, r ClaimRequest) error {
	target, err := p.openTarget(r.Scope.target, r.Scope.address)
	if err != nil {
		return err
	}
	*c = p.emptyClaim(r, readClocks(p.db.opt.Boot))
	c.trimsResults = target.trimsResults
	c.past = Past{Proven: target.isProvenAt(r.Scope.address), Delivery: target.Delivery}
	c.begun = map[int64]Begun{}

	b, head := cmp.Or(r.Template, &Begin{}), ""
	if r.Template != nil {
		head = storedHead(b.requestFor(nil, nil), b.Target, b.URL)
	}
	beginsSteps := !target.trimsResults && !r.StepsNeedRead // the relay must read a step's expression before its send
	boot, bootMS := p.boot()
	err = p.sql.Do(p.db.plainClaim,
		r.Scope.target, p.now, p.now+LongestWait.Milliseconds(), r.Limit+r.prefetchFor(target.Delivery), // $1 to $4
		db.IDList(p.db.skipped.at(c.made.at)), r.Limit, beginsSteps, aloneAfter, b.Request.Mapped, // $5 to $9
		r.Token, r.Holder, max(1, r.Lease.Milliseconds()), head, r.Scope.address, // $10 to $14
		b.KeyTTL, b.Timeout, boot, bootMS, Synchronised(p.Tx), p.facts.shop) // $15 to $20
	if err != nil {
		return err
	}
	return p.sql.Later(sqlPlainlyClaimed, []any{r.Token}, func(scan func(...any) error) error {
		var t Ticket
		var body []byte
		var attempt int64
		if err := scan(append(claimedFields(&t), &body, &attempt)...); err != nil {
			return err
		}
		if body == nil {
			body = []byte(t.Payload)
		}
		if attempt != 0 {
			c.begun[t.ID] = Begun{ID: attempt, Request: b.requestFor(t.WireKey, body)}
		}
		c.Tickets = append(c.Tickets, t)
		return nil
	})
}

// ClaimPlainly is Plain.Claim in a transaction of its own. Its errors are those of UpdatePlain.
func (d *DB) ClaimPlainly(r ClaimRequest) (c Claim, err error) {
	if !d.MayBePlain() || !r.MayBePlain() {
		return c, db.ErrNotPlain
	}
	r.Token = cmp.Or(r.Token, NewToken())
	err = d.UpdatePlain(r.Scope.target, func(p *Plain) error { return p.Claim(&c, r) })
	return c, err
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

// Begun returns the attempt that a plain claim has written for a ticket, and the ticket's past. ok is false if the ticket was
// only claimed.
func (c Claim) Begun(ticket int64) (attempt Begun, past Past, ok bool) {
	attempt, ok = c.begun[ticket]
	return attempt, c.past, ok
}

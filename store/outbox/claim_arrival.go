package outbox

import "context"

// On PostgreSQL an application's ticket must be admitted before it is claimed, and that costs as much as the claim. So the claim
// that a notification triggers does both in one UPDATE, if the ticket is the only one that waits and needs nothing but its
// sequence number. For any other it finds nothing, and the schema's function admit_tickets does the work.
// TestBothAdmissionsWriteTheSameRows in package relay holds it to that function.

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

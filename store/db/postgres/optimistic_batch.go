package postgres

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Refusal says that a statement of some optimistic transactions has failed, or had another result than they were given.
// Nothing was written.
type Refusal struct {
	error
	Txs []*OptimisticTx
}

func (r Refusal) Unwrap() error { return r.error }

// Overtaken reports whether the statement itself was sound, so that a new run may succeed.
func (r Refusal) Overtaken() bool { return sqlState(r.error) == stateOvertaken }

// part is a step in a batch.
type part struct {
	tx *OptimisticTx
	*step
}

// batch is statements with the steps that each stands for.
type batch struct {
	statements []Statement
	parts      [][]part
}

func (b *batch) add(s Statement, parts ...part) {
	b.statements, b.parts = append(b.statements, s), append(b.parts, parts)
}

// blame makes a Refusal of the error that came after so many results, if one of the transactions has caused it.
func (b *batch) blame(results int, err error) error {
	if results >= len(b.parts) || len(b.parts[results]) == 0 || sqlState(err) == "" || FaultOf(err) == Lost {
		return err
	}
	r := Refusal{error: err}
	for _, p := range b.parts[results] {
		r.Txs = append(r.Txs, p.tx)
		if r.Overtaken() && p.writes() {
			p.tx.guesses.distrustWrite(p.Text)
		}
	}
	return r
}

// Rehearse answers the open guesses of transactions that only read, in one call of send, which uses c.
func (c *Conn) Rehearse(txs []*OptimisticTx, send func([]Statement) ([]Result, error)) error {
	var b batch
	b.addReads(txs)
	return c.rehearse(&b, send)
}

// Rehearse answers open guesses in one round trip, and commits nothing. Where a transaction reads what it has written, its
// writes run under the lock and are rolled back within that same round trip.
func (w *Writer) Rehearse(ctx context.Context, txs []*OptimisticTx) error {
	var b batch
	b.addReads(txs)
	reads := len(b.statements)
	for _, tx := range txs {
		last := len(tx.steps) - 1
		for last >= 0 && (!tx.steps[last].asks || tx.steps[last].key.after == 0) {
			last--
		}
		for i := range tx.steps[:last+1] {
			if s := &tx.steps[i]; s.key.after > 0 && s.key.after <= tx.settled && (s.asks || s.writes()) {
				if len(b.statements) == reads {
					w.addLock(&b, rand.Int64())
				}
				b.add(s.Statement, part{tx, s})
			}
		}
	}
	if len(b.statements) > reads {
		b.add(Statement{Text: `ROLLBACK`})
	}
	err := w.rehearse(&b, func(all []Statement) ([]Result, error) { return w.Send(ctx, all...) })
	if err != nil {
		w.Rollback()
	}
	return w.afterBatch(ctx, err)
}

// addReads adds the open reads that need no write before them. Equal ones are asked once.
func (b *batch) addReads(txs []*OptimisticTx) {
	at := map[stepKey]int{}
	for _, tx := range txs {
		for i := range tx.steps {
			s := &tx.steps[i]
			if !s.asks || s.key.after > 0 {
				continue
			}
			if first, asked := at[s.key]; asked {
				b.parts[first] = append(b.parts[first], part{tx, s})
			} else {
				at[s.key] = len(b.statements)
				b.add(s.Statement, part{tx, s})
			}
		}
	}
}

func (c *Conn) rehearse(b *batch, send func([]Statement) ([]Result, error)) error {
	c.keepLines = true
	results, err := send(b.statements)
	c.keepLines = false
	if err != nil {
		return b.blame(len(results), err)
	}
	for i, parts := range b.parts {
		for n, p := range parts {
			if p.costly {
				p.tx.tried = append(p.tx.tried, p.Text)
			}
			if !p.asks {
				continue
			}
			if n == 0 {
				p.tx.guesses.learn(p.step, results[i])
			}
			p.tx.known[p.key] = results[i]
			if p.agrees(results[i]) { // if all do, the run stands
				p.open, p.asks = false, false
				p.tx.open--
			}
		}
	}
	return nil
}

// agrees reports whether the caller would have done the same with another result.
func (s *step) agrees(r Result) bool {
	if s.use == Count || s.use == Insert {
		return r.Changed == s.result.Changed
	}
	return s.inOneText(r) == s.inOneText(s.result)
}

// inOneText is rows as the server compares them. Those of a write have no order.
func (s *step) inOneText(r Result) string {
	if s.writes() {
		return strings.Join(slices.Sorted(slices.Values(r.lines)), "")
	}
	return strings.Join(r.lines, "")
}

// recordText is a row as PostgreSQL casts it to text.
func recordText(values [][]byte) string {
	text := []byte{'('}
	for i, v := range values {
		if i > 0 {
			text = append(text, ',')
		}
		if v == nil || (len(v) > 0 && !bytes.ContainsAny(v, "\"\\(), \t\n\r\v\f")) {
			text = append(text, v...)
			continue
		}
		text = append(text, '"')
		for _, c := range v {
			if c == '"' || c == '\\' {
				text = append(text, c)
			}
			text = append(text, c)
		}
		text = append(text, '"')
	}
	return string(append(text, ')'))
}

// optimisticLockWait is how long a batch waits for the lock. After that an ordinary transaction waits, and shows the writer
// as locked out.
const optimisticLockWait = time.Second

const (
	sqlSeqBefore = `current_setting('comanda.seq')::bigint`
	sqlWaitFor   = `SELECT set_config('lock_timeout', $1, true)`
	// All that Begin has checked must still stand ($1), and findOut must not have given the batch up ($2, $3).
	sqlBatchHead = `SELECT id, set_config('comanda.seq', seq::text, true), ` + sqlWaitForRows + `, CASE
	WHEN ` + standingBefore + ownSession + standingAfter + ` <> $1
	OR EXISTS (SELECT 1 FROM commits WHERE id > $2 AND token = $3) THEN overtaken() END FROM commits WHERE id = (` + sqlNewest + `)`
	sqlAppendBatch = `INSERT INTO commits (id, seq, token) SELECT id + 1, greatest(seq, ` + sqlSeqBefore + ` + $1), $2 FROM commits
	WHERE id = (` + sqlNewest + `) AND ($3 OR current_setting('comanda.wrote', true) = 'on') RETURNING id, seq`
	// A batch whose sender has lost its connection may still be on its way, or wait for the lock. This row stops it.
	sqlGiveUp = `INSERT INTO commits (id, seq, token) SELECT id + 1, seq, $3 FROM commits WHERE id = (` + sqlNewest + `) AND NOT EXISTS (` + sqlFind + `)`
)

// AllowOptimistic allows optimistic transactions. It follows a Begin whose versions the caller has accepted.
func (w *Writer) AllowOptimistic() { w.standing = w.found }

// OptimisticAllowed reports whether optimistic transactions were allowed on this session, and nothing is known to have changed since.
func (w *Writer) OptimisticAllowed() bool {
	return w.connected() && w.compared == w.session && w.standing != "" && w.recorded == w.Timeline && !w.Unsettled()
}

// addLock begins a batch's transaction, and returns the place of the statement that reads the newest commit.
func (w *Writer) addLock(b *batch, token int64) int {
	waits := min(optimisticLockWait, w.server.config.BusyTimeout/5)
	b.add(Statement{Text: `BEGIN`})
	b.add(Statement{sqlWaitFor, []any{strconv.FormatInt(max(1, waits.Milliseconds()), 10)}})
	b.add(Statement{Text: SQLLock})
	b.add(Statement{sqlBatchHead, []any{w.standing, w.newest, ^token}})
	return len(b.statements) - 1
}

// afterBatch has Begin look into any failure that none of the batch's transactions has caused.
func (w *Writer) afterBatch(ctx context.Context, err error) error {
	if err != nil && !errors.As(err, new(Refusal)) {
		w.standing = ""
		w.endStalled(ctx, err)
	}
	if errors.Is(err, errSilent) { // another try would wait as long
		return failure{err, Away}
	}
	return err
}

// Committed is the outcome of a batch of optimistic transactions.
type Committed struct {
	Wrote bool
	Seq   int64 // the last number of the sequence, if the batch took any and it is known
	Late  error // why the results of Late statements are missing
}

// CommitOptimistic sends the lock, optimistic transactions that are sure, and COMMIT in one round trip. After an error nothing
// was written, unless its kind is Unknown. It is a Refusal if some of the transactions are at fault.
func (w *Writer) CommitOptimistic(ctx context.Context, txs []*OptimisticTx, counts Counts) (done Committed, err error) {
	own := commit{token: rand.Int64(), Counts: counts}
	c := composer{texts: w.checkedTexts, before: map[*OptimisticTx]int64{}}
	head := w.addLock(&c.batch, own.token)
	if err := c.addTransactions(txs); err != nil {
		return done, err
	}
	c.add(Statement{sqlAppendBatch, []any{c.taken, own.token, !c.notes}})
	all, err := w.commit(ctx, c.statements...)
	switch {
	case err == nil:
		appended := all[len(c.statements)-1]
		w.newest, own.id = all[head].number(0), appended.number(0)
		c.deliver(all)
		if c.taken > 0 {
			done.Seq = appended.number(1)
		}
	case FaultOf(err) == Lost:
		done.Late = failure{err, Unknown}
		own.id, err = w.findOut(ctx, own.token, true, err)
	default:
		err = c.blame(len(all), err)
	}
	if done.Wrote = own.id != 0; done.Wrote {
		w.own++
		w.remember(own)
	}
	if err == nil {
		w.permitPlainWork()
	}
	if done.Wrote && c.taken > 0 {
		w.server.announceWork(w.server.name)
	}
	return done, w.afterBatch(ctx, err)
}

// deliver gives the Late steps their results.
func (b *batch) deliver(results []Result) {
	for i, parts := range b.parts {
		if len(parts) == 1 && parts[0].use == Late {
			parts[0].result = results[i]
		}
	}
}

// stateOvertaken is the error of the schema's function overtaken.
const stateOvertaken = "CM001"

// checkedStatement names one text for the server: a statement with its check, for so many transactions at once.
type checkedStatement struct {
	text   string
	use    Use
	hows   string // of the arguments of all the transactions
	times  int
	notes  bool // it notes that it has changed a row
	digest bool // see byDigest
}

// composer makes the batch that commits optimistic transactions.
type composer struct {
	batch
	texts  map[checkedStatement]string
	before map[*OptimisticTx]int64 // how many numbers the transactions before it take
	taken  int64
	notes  bool // only the server can tell whether the transactions change anything
}

var errInBlob = errors.New("a draft has put a sequence number into a blob")

// addTransactions adds the statements of txs with their checks.
func (c *composer) addTransactions(txs []*OptimisticTx) error {
	c.notes = !slices.ContainsFunc(txs, (*OptimisticTx).surelyWrites)
	for _, alike := range inSteps(txs) {
		for _, tx := range alike {
			c.before[tx], c.taken = c.taken, c.taken+tx.Taken
		}
		for i := range alike[0].steps {
			var parts []part
			for _, tx := range alike {
				parts = append(parts, part{tx, &tx.steps[i]})
			}
			for len(parts) > 0 {
				n := sharing(parts)
				if err := c.addChecked(parts[:n]); err != nil {
					return Refusal{err, alike}
				}
				parts = parts[n:]
			}
		}
	}
	return nil
}

func (tx *OptimisticTx) surelyWrites() bool {
	return tx.Taken > 0 || slices.ContainsFunc(tx.steps, func(s step) bool { return s.result.Changed > 0 || s.use == Late })
}

// inSteps groups the transactions that only insert rows of their own, by the same statements. They go step by step, since
// PostgreSQL reads a table's checks anew for each INSERT, which costs more than its row. Any other transaction runs as a
// whole.
func inSteps(txs []*OptimisticTx) (all [][]*OptimisticTx) {
	for _, tx := range txs {
		i := slices.IndexFunc(all, func(alike []*OptimisticTx) bool {
			return slices.EqualFunc(alike[0].steps, tx.steps, func(a, b step) bool { return a.form == b.form && a.use == b.use }) && !alike[0].Alone
		})
		if i >= 0 && tx.onlyInserts() {
			all[i] = append(all[i], tx)
		} else {
			all = append(all, []*OptimisticTx{tx})
		}
	}
	return all
}

func (tx *OptimisticTx) onlyInserts() bool {
	return !tx.Alone && slices.ContainsFunc(tx.steps, func(s step) bool { return s.use == Insert }) &&
		!slices.ContainsFunc(tx.steps, func(s step) bool { return s.writes() && s.use != Insert && s.use != Blind })
}

// sharing counts the first parts that one statement serves. The sizes of inserts are few, since each is prepared.
func sharing(parts []part) int {
	first := parts[0]
	n := slices.IndexFunc(parts, func(p part) bool {
		if p.writes() {
			return p.use != Insert || p.result.Changed != int64(p.rows)
		}
		return p.key != first.key || p.key.after > 0 || !p.agrees(first.result)
	})
	if n < 0 {
		n = len(parts)
	}
	switch {
	case !first.writes():
		return max(n, 1)
	case n >= 16:
		return 16
	case n >= 4:
		return 4
	}
	return 1
}

// addChecked adds one statement for parts that share it.
func (c *composer) addChecked(parts []part) error {
	first, own := parts[0], parts
	if first.use == Stale {
		return nil
	} else if !first.writes() {
		own = parts[:1]
	}
	var args []any
	var hows []byte
	put := func(tx *OptimisticTx, arg any) {
		arg, how := tx.place(arg, c.before[tx])
		args, hows = append(args, arg), append(hows, how)
	}
	for _, p := range own {
		for _, arg := range p.Args {
			put(p.tx, arg)
		}
	}
	switch {
	case first.byDigest():
		put(first.tx, fmt.Sprintf("%x", sha256.Sum256([]byte(first.inOneText(first.result)))))
	case first.use == Rows:
		put(first.tx, first.inOneText(first.result))
	case first.use == Count, first.use == Insert:
		put(first.tx, first.result.Changed*int64(len(own)))
	}
	if slices.Contains(hows, asNothing) {
		return errInBlob
	}
	w := checkedStatement{first.Text, first.use, string(hows), len(own), c.notes && first.use == Blind && first.table != "", first.byDigest()}
	if c.texts[w] == "" {
		c.texts[w] = w.write(first.form, len(first.Args))
	}
	c.add(Statement{c.texts[w], args}, parts...)
	return nil
}

var bindNumber = regexp.MustCompile(`\$\d+`)

func rebind(text string, to func(n int) string) string {
	return bindNumber.ReplaceAllStringFunc(text, func(bind string) string {
		n, _ := strconv.Atoi(bind[1:])
		return to(n)
	})
}

func bind(n int) string { return "$" + strconv.Itoa(n) }

func (w checkedStatement) write(f *form, binds int) string {
	text, expected := Text(w.text)+"\n", bind(len(w.hows))
	if w.times > 1 {
		text = repeated(text, binds, w.times)
	}
	changed := `WITH answer_ AS (` + text + ` RETURNING 1) `
	if f.returns {
		changed = `WITH answer_ AS (` + text + `) `
	}
	switch {
	case w.notes:
		text = changed + `SELECT set_config('comanda.wrote', 'on', true) FROM answer_ LIMIT 1`
	case w.use == Count || w.use == Insert:
		text = changed + `SELECT overtaken() FROM answer_ HAVING count(*) <> ` + expected
	case w.use == Rows && f.table != "":
		text = changed + `SELECT overtaken() FROM answer_ HAVING coalesce(string_agg(answer_::text, '' ORDER BY answer_::text COLLATE "C"), '') <> ` + expected
	case w.digest:
		text = `SELECT overtaken() FROM (` + text + `) AS answer_
		HAVING encode(sha256(convert_to(coalesce(string_agg(answer_::text, ''), ''), 'UTF8')), 'hex') <> ` + expected
	case w.use == Rows:
		text = `SELECT overtaken() FROM (` + text + `) AS answer_ HAVING coalesce(string_agg(answer_::text, ''), '') <> ` + expected
	}
	return rebind(text, func(n int) string {
		switch w.hows[n-1] {
		case asNumber:
			return `(` + sqlSeqBefore + ` + ` + bind(n) + `)`
		case asPieces:
			return `numbered(` + bind(n) + `)`
		}
		return bind(n)
	})
}

// repeated inserts the rows of a statement so many times. It has no ON CONFLICT: after a conflict its transactions go one by
// one. The rows may be filtered, by `SELECT * FROM ( VALUES …) AS new_rows WHERE` and a condition without arguments.
func repeated(text string, binds, times int) string {
	head, rows, _ := strings.Cut(text, " VALUES ")
	rows, _, _ = strings.Cut(rows, "ON CONFLICT")
	filter := ""
	end := strings.Index(rows, ") AS new_rows ")
	if end >= 0 {
		rows, filter = rows[:end], rows[end:]
	}
	all := make([]string, times)
	for i := range all {
		all[i] = rebind(rows, func(n int) string { return bind(i*binds + n) })
	}
	return head + " VALUES " + strings.Join(all, ", ") + filter
}

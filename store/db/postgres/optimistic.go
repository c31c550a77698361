package postgres

import (
	"crypto/rand"
	"database/sql/driver"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// An optimistic transaction first runs without the server. Each of its statements is given a guessed result, or one that a
// rehearsal has found. It is then sent whole, with the lock and COMMIT, and the server refuses it unless every statement has
// the result that it was given. So if it commits, it equals the transaction that would have run under the lock.

// Use says what a caller does with the result of a statement.
type Use int

// The uses of a statement.
const (
	Rows   Use = iota // its rows are read
	Count             // the number of changed rows is read
	Insert            // Count, for rows that no other order reads; see inSteps
	Blind             // nothing is read
	Stale             // its rows are read, and may be outdated at the commit
	Late              // its rows are read after the commit
)

// OptimisticTx is one caller's statements, as its last run has made them.
type OptimisticTx struct {
	Numbers
	Alone    bool // its statements are not mixed with those of other transactions
	Thorough bool // every result is rehearsed, after all the writes before it: a trigger may change any table

	guesses *Guesses
	known   map[stepKey]Result // from rehearsals
	tried   []string           // the costly statements that were rehearsed
	steps   []step
	writes  []int // the places of the steps that write
	settled int   // so many writes follow from no open guess
	open    int   // steps whose result is a mere guess
	hint    *Result

	openWrite bool // one of the open steps is a write
}

type step struct {
	Statement
	*form
	use    Use
	key    stepKey
	result Result // that the caller was given
	open   bool
	costly bool // it is rehearsed under the lock, or follows a write whose result is a mere guess
	asks   bool // it is open, and the next rehearsal can answer it
}

// stepKey names a statement across the runs of a transaction. A write goes by its place, since its arguments may hold a
// time.
type stepKey struct {
	text, args string
	after      int // so many writes must run for its result
}

// NewOptimisticTx begins an optimistic transaction.
func NewOptimisticTx(g *Guesses) *OptimisticTx {
	return &OptimisticTx{Numbers: newNumbers(), guesses: g, known: map[stepKey]Result{}}
}

// Restart forgets the last run, and keeps the answers of the rehearsals.
func (tx *OptimisticTx) Restart() {
	tx.steps, tx.writes, tx.settled, tx.open, tx.hint, tx.Alone = tx.steps[:0], tx.writes[:0], 0, 0, nil, false
	tx.openWrite = false
}

// Outdate drops the answers too.
func (tx *OptimisticTx) Outdate() {
	clear(tx.known)
	tx.tried = nil
	tx.Restart()
}

// Distrust has later transactions rehearse the reads of the last run.
func (tx *OptimisticTx) Distrust() {
	for _, s := range tx.steps {
		tx.guesses.distrustRead(s.key)
	}
}

// Writes reports whether the last run has a statement that writes.
func (tx *OptimisticTx) Writes() bool { return len(tx.writes) > 0 }

// Sure reports whether the last run needs no further rehearsal.
func (tx *OptimisticTx) Sure() bool { return tx.open == 0 }

// InVain returns the costly statements that were rehearsed, and that the last run has not made with any arguments. Other
// reads are left out: they take no lock, and asking them on a guess is how an optimistic transaction saves round trips.
func (tx *OptimisticTx) InVain() (texts []string) {
	for _, text := range tx.tried {
		made := slices.ContainsFunc(tx.steps, func(s step) bool { return s.Text == text })
		if !made && !slices.Contains(texts, text) {
			texts = append(texts, text)
		}
	}
	return texts
}

// Size is about how many bytes the transaction sends.
func (tx *OptimisticTx) Size() (bytes int) {
	for _, s := range tx.steps {
		for _, arg := range s.Args {
			switch v := arg.(type) {
			case string:
				bytes += len(v)
			case []byte:
				bytes += len(v)
			}
		}
		if s.use != Stale && !s.byDigest() {
			bytes += s.result.size()
		}
		bytes += 16 * (len(s.Args) + 4)
	}
	return bytes
}

func (r Result) size() (bytes int) {
	for _, line := range r.lines {
		bytes += len(line)
	}
	return bytes
}

// byDigest reports whether the server compares a read's rows by their digest, since they are long. Those that follow a
// write may hold stand-ins, which it could not replace there.
func (s step) byDigest() bool { return s.key.after == 0 && s.result.size() > 4<<10 }

// Expect replaces the guess for the next write: it changes so many rows, and returns these if it has RETURNING.
func (tx *OptimisticTx) Expect(changed int, rows ...[]any) {
	r := Result{Changed: int64(changed)}
	for _, row := range rows {
		values, texts := make([]driver.Value, len(row)), make([][]byte, len(row))
		for i, v := range row {
			values[i], texts[i] = v, fmt.Append([]byte{}, v)
		}
		r.columns, r.rows, r.lines = make([]string, len(row)), append(r.rows, values), append(r.lines, recordText(texts))
	}
	tx.hint = &r
}

// Answer notes a statement, and returns the result with which the run goes on.
func (tx *OptimisticTx) Answer(use Use, text string, args []any) (_ Result, err error) {
	s := step{Statement: Statement{text, make([]any, len(args))}, form: formOf(text), use: use}
	for i, arg := range args {
		if s.Args[i], err = driver.DefaultParameterConverter.ConvertValue(arg); err != nil {
			return Result{}, err
		}
	}
	if s.table == "" && use == Count { // the call of a function
		s.use = Blind
	}
	var trusted bool
	if s.writes() {
		tx.writes = append(tx.writes, len(tx.steps))
		if tx.open == 0 {
			tx.settled = len(tx.writes)
		}
		s.key = stepKey{text: text, after: len(tx.writes)}
		s.result, trusted = tx.guessWrite(s)
	} else {
		s.key = stepKey{text, fmt.Sprintf("%#v", s.Args), tx.writesBefore(s)}
		s.result, trusted = tx.guesses.read(s.key)
		trusted = trusted && use != Stale
	}
	if r, known := tx.known[s.key]; known {
		s.result = r
	} else if !trusted || (tx.Thorough && s.use != Blind && s.use != Late) {
		s.open, s.asks = true, s.key.after <= tx.settled
		tx.open++
	}
	s.costly = s.key.after > 0 || tx.openWrite
	tx.openWrite = tx.openWrite || (s.open && s.writes())
	if !tx.repeats(s) {
		tx.steps = append(tx.steps, s)
	}
	return s.result, nil
}

// repeats reports whether a read was made since the last write, and is checked there.
func (tx *OptimisticTx) repeats(s step) bool {
	for i := len(tx.steps) - 1; i >= 0 && !s.open && !s.writes() && !tx.steps[i].writes(); i-- {
		if tx.steps[i].key == s.key && tx.steps[i].use == s.use {
			return true
		}
	}
	return false
}

func (s step) writes() bool { return s.table != "" || s.use == Blind || s.use == Late }

func (tx *OptimisticTx) guessWrite(s step) (r Result, trusted bool) {
	hint := tx.hint
	tx.hint = nil
	switch {
	case s.use == Blind || s.use == Late:
		return Result{}, true
	case hint != nil:
		r = *hint
	case s.use == Rows:
		return Result{}, false
	default:
		r.Changed = int64(s.rows)
	}
	return r, tx.guesses.doubted[s.Text] == 0
}

// writesBefore is how many of the transaction's writes must run before a read, as far as the names of tables tell. If they
// tell too little, the server refuses the transaction.
func (tx *OptimisticTx) writesBefore(s step) int {
	for n := len(tx.writes); n > 0 && s.use != Stale; n-- {
		if tx.Thorough || s.words[tx.steps[tx.writes[n-1]].table] {
			return n
		}
	}
	return 0
}

// LateResults are those of the Late statements, in their order, once the transaction is committed.
func (tx *OptimisticTx) LateResults() (all []Result) {
	for _, s := range tx.steps {
		if s.use == Late {
			all = append(all, s.result)
		}
	}
	return all
}

// form is what the text of a statement tells.
type form struct {
	table   string // that it writes, or ""
	words   map[string]bool
	rows    int // that a write is likely to change
	returns bool
}

var (
	forms        sync.Map // by text; the texts are constants
	writtenTable = regexp.MustCompile(`(?:INSERT INTO|DELETE FROM|^\s*UPDATE|\)\s*UPDATE)\s+(\w+)`)
	word         = regexp.MustCompile(`\w+`)
)

func formOf(statement string) *form {
	if f, known := forms.Load(statement); known {
		return f.(*form)
	}
	text := Text(statement)
	words := word.FindAllString(text, -1)
	f := &form{words: map[string]bool{}, rows: 1, returns: slices.Contains(words, "RETURNING")}
	for _, w := range words {
		f.words[w] = true
	}
	if m := writtenTable.FindStringSubmatch(text); m != nil {
		f.table = m[1]
	}
	if _, rows, found := strings.Cut(text, " VALUES "); found {
		f.rows += strings.Count(rows, "), ($")
	}
	forms.Store(statement, f)
	return f
}

// Guesses are what earlier optimistic transactions have learnt. A guess that is trusted is not rehearsed; the commit checks
// it like any other. One goroutine uses them at a time, and the zero value is ready.
type Guesses struct {
	Wary bool // trusts no read, for optimistic views, which no commit checks

	reads   map[string][]*memory // by text, the last used first
	doubted map[string]int       // writes by text: so many rehearsals must bear the guess out
}

// memory is the last answer to a read with certain arguments.
type memory struct {
	args   string
	result Result
	streak int
}

const (
	trustAfter    = 8 // equal answers in a row
	memoriesAText = 4
	memoryBytes   = 16 << 10 // a longer answer is not kept
)

func (g *Guesses) find(key stepKey) *memory {
	for _, m := range g.reads[key.text] {
		if m.args == key.args && key.after == 0 {
			return m
		}
	}
	return nil
}

// read guesses the last answer, or else that there are no rows.
func (g *Guesses) read(key stepKey) (guess Result, trusted bool) {
	if m := g.find(key); m != nil {
		return m.result, m.streak >= trustAfter && !g.Wary
	}
	return Result{}, false
}

// learn takes a rehearsal's answer to a step.
func (g *Guesses) learn(s *step, r Result) {
	switch {
	case s.writes() && s.agrees(r) && g.doubted[s.Text] > 0:
		g.doubted[s.Text]--
	case s.writes() && g.doubted[s.Text] > 0:
		g.distrustWrite(s.Text)
	case r.size() > memoryBytes:
		g.distrustRead(s.key)
	case s.key.after == 0:
		m := g.find(s.key)
		if m == nil || !slices.Equal(m.result.lines, r.lines) {
			m = &memory{args: s.key.args, result: r}
		}
		m.streak++
		others := slices.DeleteFunc(g.reads[s.Text], func(old *memory) bool { return old.args == m.args })
		if g.reads == nil {
			g.reads = map[string][]*memory{}
		}
		g.reads[s.Text] = slices.Insert(others[:min(len(others), memoriesAText-1)], 0, m)
	}
}

func (g *Guesses) distrustRead(key stepKey) {
	if m := g.find(key); m != nil {
		m.streak = 0
	}
}

func (g *Guesses) distrustWrite(text string) {
	if g.doubted == nil {
		g.doubted = map[string]int{}
	}
	g.doubted[text] = trustAfter
}

// Numbers stand in for an optimistic transaction's sequence numbers, which are known only under the lock. They follow a
// random number of 19 digits, so they sort after all real ones, and no text of a user holds one. The server puts the real
// ones in their place, in numbers and in texts. They must not be hashed, and mean nothing after the commit.
type Numbers struct {
	Before int64 // stands for the last number that was taken before the transaction
	Taken  int64
	digits string // that all of them begin with
}

// MostNumbers bounds Taken.
const MostNumbers = 999_999

const numberDigits = 19

func newNumbers() Numbers {
	var random [8]byte
	_, _ = rand.Read(random[:]) // it never fails
	head := 4e12 + int64(binary.BigEndian.Uint64(random[:])%4e12)
	return Numbers{Before: head * (MostNumbers + 1), digits: strconv.FormatInt(head, 10)}
}

// How an argument goes to the server.
const (
	asItIs    = '-'
	asNumber  = 'n' // to be added to the last committed number
	asPieces  = 't' // a JSON array of texts and such numbers
	asNothing = '!' // it can't be sent
)

// place returns an argument for a batch in which other transactions take so many numbers first.
func (n Numbers) place(arg any, others int64) (_ any, how byte) {
	switch v := arg.(type) {
	case int64:
		if n.holds(v) {
			return v - n.Before + others, asNumber
		}
	case []byte:
		if strings.Contains(string(v), n.digits) {
			return arg, asNothing
		}
	case string:
		if strings.Contains(v, n.digits) {
			pieces, _ := json.Marshal(n.pieces(Storable(v), others)) // texts and numbers always can be
			return string(pieces), asPieces
		}
	}
	return arg, asItIs
}

func (n Numbers) holds(number int64) bool { return number >= n.Before && number <= n.Before+n.Taken }

func (n Numbers) pieces(text string, others int64) (all []any) {
	for from := 0; ; {
		i := strings.Index(text[from:], n.digits)
		if i += from; i < from || i+numberDigits > len(text) {
			return append(all, text)
		}
		if number, err := strconv.ParseInt(text[i:i+numberDigits], 10, 64); err == nil && n.holds(number) {
			all, text, from = append(all, text[:i], number-n.Before+others), text[i+numberDigits:], 0
		} else {
			from = i + 1
		}
	}
}

package postgres

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// stateOvertaken is the error of the schema's function overtaken.
const stateOvertaken = "CM001"

// wording names one text for the server: a statement with its check, for so many drafts at once.
type wording struct {
	text   string
	use    Use
	hows   string // of the arguments of all the drafts
	times  int
	notes  bool // it notes that it has changed a row
	digest bool // see byDigest
}

// composer makes the batch that commits drafts.
type composer struct {
	batch
	texts  map[wording]string
	before map[*OptimisticTx]int64 // how many numbers the drafts before it take
	taken  int64
	notes  bool // only the server can tell whether the drafts change anything
}

var errInBlob = errors.New("a draft has put a sequence number into a blob")

// addDrafts adds the drafts' statements with their checks.
func (c *composer) addDrafts(drafts []*OptimisticTx) error {
	c.notes = !slices.ContainsFunc(drafts, (*OptimisticTx).surelyWrites)
	for _, alike := range inSteps(drafts) {
		for _, d := range alike {
			c.before[d], c.taken = c.taken, c.taken+d.Taken
		}
		for i := range alike[0].steps {
			var parts []part
			for _, d := range alike {
				parts = append(parts, part{d, &d.steps[i]})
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

func (d *OptimisticTx) surelyWrites() bool {
	return d.Taken > 0 || slices.ContainsFunc(d.steps, func(s step) bool { return s.result.Changed > 0 || s.use == Late })
}

// inSteps puts the drafts together that only insert rows of their own, by the same statements. They go step by step, since
// PostgreSQL reads a table's checks anew for each INSERT, which costs more than its row. Any other draft runs as a whole.
func inSteps(drafts []*OptimisticTx) (all [][]*OptimisticTx) {
	for _, d := range drafts {
		i := slices.IndexFunc(all, func(alike []*OptimisticTx) bool {
			return slices.EqualFunc(alike[0].steps, d.steps, func(a, b step) bool { return a.form == b.form && a.use == b.use }) && !alike[0].Alone
		})
		if i >= 0 && d.onlyInserts() {
			all[i] = append(all[i], d)
		} else {
			all = append(all, []*OptimisticTx{d})
		}
	}
	return all
}

func (d *OptimisticTx) onlyInserts() bool {
	return !d.Alone && slices.ContainsFunc(d.steps, func(s step) bool { return s.use == Insert }) &&
		!slices.ContainsFunc(d.steps, func(s step) bool { return s.writes() && s.use != Insert && s.use != Blind })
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
	if first.use == Glance {
		return nil
	} else if !first.writes() {
		own = parts[:1]
	}
	var args []any
	var hows []byte
	put := func(d *OptimisticTx, arg any) {
		arg, how := d.place(arg, c.before[d])
		args, hows = append(args, arg), append(hows, how)
	}
	for _, p := range own {
		for _, arg := range p.Args {
			put(p.draft, arg)
		}
	}
	switch {
	case first.byDigest():
		put(first.draft, fmt.Sprintf("%x", sha256.Sum256([]byte(first.inOneText(first.result)))))
	case first.use == Rows:
		put(first.draft, first.inOneText(first.result))
	case first.use == Count, first.use == Insert:
		put(first.draft, first.result.Changed*int64(len(own)))
	}
	if slices.Contains(hows, asNothing) {
		return errInBlob
	}
	w := wording{first.Text, first.use, string(hows), len(own), c.notes && first.use == Blind && first.table != "", first.byDigest()}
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

func (w wording) write(f *form, binds int) string {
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

// repeated inserts the rows of a statement so many times. It has no ON CONFLICT: after a conflict its drafts go one by one.
// The rows may be filtered, by `SELECT * FROM ( VALUES …) AS new_rows WHERE` and a condition without arguments.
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

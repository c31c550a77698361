package views

import (
	"maps"
	"slices"
	"unicode/utf8"

	"comanda/store/db"
)

const (
	mostCandidates = 1000 // with more, a search fills its page sooner by reading the customers in their order
	mostBlocksRead = 2000 // for one trigram; a more common one narrows nothing down
	mostTrigrams   = 24   // of one search
)

// candidates are the indexed customers that a search must look at. It still compares their texts, since trigrams may
// stand apart or be outdated.
type candidates struct {
	anyone  bool // the index does not narrow the search down
	numbers []int64
}

// candidatesAsC is the table c of the customers with the numbers $1, and of those that the index lacks. It is
// materialized so that no order or condition of the statement leads the planner to another index.
const candidatesAsC = `c AS MATERIALIZED (
	SELECT customer_id, name, mode, id_fold, name_fold FROM customers WHERE index_number IN (SELECT value FROM json_each($1)) AND index_number > 0
	UNION ALL SELECT customer_id, name, mode, id_fold, name_fold FROM customers WHERE ` + isUnindexed + `
	AND index_number NOT IN (SELECT value FROM json_each($1))) `

// noCandidates lets the statement that reads any customer take the same arguments as its twin with candidates.
const noCandidates = `$1 = '[]'`

// customersWith returns the candidates for having all these folded words, each anywhere in the name or the id.
func (tx *Tx) customersWith(words []string) (candidates, error) {
	trigrams := trigramsToFind(words)
	if len(trigrams) == 0 {
		return candidates{anyone: true}, nil
	}
	var backlog int64
	var sets []customerSet
	err := tx.Together(tx.find(sqlCustomerBacklog, []any{mostCandidates}, &backlog),
		db.Into(&sets, func() ([]customerSet, error) { return db.Map(tx.sql, trigrams, tx.customersWithTrigram) }))
	if err != nil {
		return candidates{}, err
	}
	sets = slices.DeleteFunc(sets, func(s customerSet) bool { return s.isPartial })
	if len(sets) == 0 || backlog == mostCandidates {
		return candidates{anyone: true}, nil
	}
	return inAll(sets), nil
}

// trigramsToFind returns the whole trigrams of the words, and the words that are too short to have one.
func trigramsToFind(words []string) (trigrams []string) {
	for _, word := range words {
		for i, trigram := range trigramsOf(word) {
			isTail := i > 0 && utf8.RuneCountInString(trigram) < trigramRunes
			if isTail || slices.Contains(trigrams, trigram) {
				continue
			}
			trigrams = append(trigrams, trigram)
			if len(trigrams) == mostTrigrams {
				return trigrams
			}
		}
	}
	return trigrams
}

// customerSet has a bit for each of its customers.
type customerSet struct {
	blocks    map[int64]int64 // by their numbers over all segments
	isPartial bool            // there were too many to read
}

// One seek in each segment of 4,096 customers. OFFSET keeps PostgreSQL from joining the other way round.
const sqlTrigramBits = `WITH RECURSIVE segments (n) AS (SELECT ` + lastNumber + ` / 4096 UNION ALL SELECT n - 1 FROM segments WHERE n > 0)
	SELECT n * 64 + block, bits FROM segments CROSS JOIN /*SQLite*/ /*PostgreSQL LATERAL (SELECT block, bits FROM*/ customer_trigrams
	WHERE segment = n AND trigram BETWEEN $1 AND $2 /*SQLite*/ /*PostgreSQL OFFSET 0) AS found*/ LIMIT $3`

// customersWithTrigram reads the customers with a trigram that has this beginning.
func (tx *Tx) customersWithTrigram(beginning string) (customerSet, error) {
	blocks, rows, trigrams := map[int64]int64{}, 0, termsBeginning(beginning)
	err := tx.sql.Each(sqlTrigramBits, []any{trigrams.from, trigrams.to, mostBlocksRead}, func(scan func(...any) error) error {
		var block, bits int64
		err := scan(&block, &bits)
		blocks[block] |= bits
		rows++
		return err
	})
	return customerSet{blocks, rows == mostBlocksRead}, err
}

// inAll returns the customers that are in every set.
func inAll(sets []customerSet) candidates {
	var numbers []int64
	for _, block := range slices.Sorted(maps.Keys(sets[0].blocks)) {
		bits := sets[0].blocks[block]
		for _, other := range sets[1:] {
			bits &= other.blocks[block]
		}
		for number := block * blockOrders; number < (block+1)*blockOrders; number++ {
			if bits&bitOf(number) != 0 {
				numbers = append(numbers, number)
			}
		}
		if len(numbers) > mostCandidates {
			return candidates{anyone: true}
		}
	}
	return candidates{numbers: numbers}
}

const sqlWithBalance = `SELECT coalesce((SELECT index_number FROM customers AS c WHERE c.customer_id = b.customer_id), 0)
	FROM credit_balances AS b WHERE b.customer_id > '' LIMIT $1`

// customersWithBalance returns the candidates for having a balance.
func (tx *Tx) customersWithBalance() (candidates, error) {
	numbers, err := db.Collect(tx.sql, sqlWithBalance, []any{mostCandidates}, db.ScanID)
	if err != nil {
		return candidates{}, err
	}
	if len(numbers) == mostCandidates {
		return candidates{anyone: true}, nil
	}
	return candidates{numbers: slices.DeleteFunc(numbers, func(n int64) bool { return n == 0 })}, nil // 0 is no number yet
}

// customersWithAny returns the candidates for having one of the words of a search for orders.
func (tx *Tx) customersWithAny(words []string) (all candidates, err error) {
	each, err := db.Map(tx.sql, words, func(word string) (candidates, error) { return tx.customersWith(wordsOf(word)) })
	if err != nil {
		return all, err
	}
	for _, c := range each {
		if c.anyone {
			return c, nil
		}
		all.numbers = append(all.numbers, c.numbers...)
	}
	return all, nil
}

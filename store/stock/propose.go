package stock

import (
	"cmp"
	"slices"
	"strings"

	"comanda/schema/fold"
	"comanda/schema/till"
	"comanda/store/db"
)

// candidate is an article with the words of its name.
type candidate struct {
	sku   string
	words []string
}

// By articles_by_name.
const sqlNamesFrom = `SELECT sku, name_fold FROM articles WHERE name_fold >= $1 AND archived < 1 ORDER BY name_fold LIMIT $2`

func (tx *Tx) candidatesFrom(start string, limit int) ([]candidate, error) {
	return db.Collect(tx.sql, sqlNamesFrom, []any{start, limit}, func(scan func(...any) error, c *candidate) error {
		var name string
		err := scan(&c.sku, &name)
		c.words = till.NameWords(name)
		return err
	})
}

// A line is compared with the articles whose names begin as its own does, or with one of its words. So a proposal costs the
// same however many articles there are.
const (
	nearArticles = 40
	mostWords    = 4
)

// propose gives each line its likely article, if one is likelier than all others.
func (tx *Tx) propose(lines []UnmatchedLine) error {
	return tx.sql.ForAll(len(lines), func(i int) error {
		name := cmp.Or(lines[i].Name, lines[i].SKU)
		near, err := db.Map(tx.sql, beginnings(name), func(start string) ([]candidate, error) { return tx.candidatesFrom(start, nearArticles) })
		if err != nil {
			return err
		}
		sku := likeliest(till.NameWords(name), slices.Concat(near...))
		if sku == "" {
			return nil
		}
		s, found, err := db.First(tx.sql, sqlArticle, []any{sku}, scanShelf)
		if found {
			lines[i].Proposed = &s.Article
		}
		return err
	})
}

// beginnings of "Green Tea Tin" are "green tea tin", "green tea", "green", "tea" and "tin".
func beginnings(name string) []string {
	words := strings.Fields(fold.Name(name))
	all := []string{strings.Join(words, " ")}
	for i, word := range words[:min(len(words), mostWords)] {
		all = append(all, strings.Join(words[:i+1], " "), word)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// likeliest is the code of the one article that has most in common with the words: at least half of the words of both
// names. "Tee" is as near to "Tee - S" as to "Tee - M", so it gets none.
func likeliest(words []string, candidates []candidate) (sku string) {
	best, tied := 0.0, false
	for _, c := range candidates {
		shared := 0
		for _, word := range c.words {
			if _, has := slices.BinarySearch(words, word); has {
				shared++
			}
		}
		if shared == 0 || c.sku == sku {
			continue
		}
		share := float64(2*shared) / float64(len(words)+len(c.words))
		if share > best {
			sku, best, tied = c.sku, share, false
		} else if share == best {
			tied = true
		}
	}
	if tied || best < 0.5 {
		return ""
	}
	return sku
}

package sales

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
	"time"

	"comanda/handlers/report"
	"comanda/handlers/triage"
	"comanda/schema/till"
	"comanda/store"
)

// BenchmarkReports prints how long a month's and a year's report take. COMANDA_BENCH_SALES is the number of sales of three
// lines, which are spread evenly over COMANDA_BENCH_DAYS and COMANDA_BENCH_ARTICLES. Without those it is small.
func BenchmarkReports(b *testing.B) {
	size := func(name string, usual int) int {
		n, err := strconv.Atoi(os.Getenv(name))
		if err != nil {
			return usual
		}
		return n
	}
	sales, days := size("COMANDA_BENCH_SALES", 2000), size("COMANDA_BENCH_DAYS", 300)
	articles := size("COMANDA_BENCH_ARTICLES", min(20_000, max(1, sales/50)))
	s, r := newShop(b), rand.New(rand.NewPCG(1, 2))
	s.update(func(tx *store.Tx) error {
		for i := range articles {
			form := till.ArticleForm{SKU: fmt.Sprint("S", i), Name: fmt.Sprint("Article ", i), Price: "17.40", Cost: "10.1234", TaxRate: "16", Currency: "MXN", Department: fmt.Sprint("D", i%20)}
			if _, _, err := tx.PutArticle(form, "test"); err != nil {
				return err
			}
		}
		return nil
	})
	var selling, summing time.Duration
	director := &triage.Director{DB: s.db}
	for i := range sales {
		s.now.Add(int64(days) * 24 * time.Hour.Milliseconds() / int64(sales))
		cart := till.Cart{Request: s.request(), Payments: []till.Offer{{Way: till.Cash}}}
		for range 3 {
			cart.Lines = append(cart.Lines, till.CartLine{SKU: fmt.Sprint("S", r.IntN(articles))})
		}
		began := time.Now()
		_, err := director.Sell(b.Context(), cart, "")
		s.check(err)
		selling += time.Since(began)
		if i%store.IndexSet == 0 {
			s.carryOut()
			began = time.Now()
			s.sum()
			summing += time.Since(began)
		}
	}
	b.Logf("%d articles, %d sales: a sale takes %v, and its share of the index and the sums %v", articles, sales, selling/time.Duration(sales), summing/time.Duration(sales))
	for _, span := range []string{report.Month, report.Year} {
		q := Query{Period: s.period(span, s.clock().AddDate(0, 0, -min(31, days/2)).Format(time.DateOnly)), Costs: true, Goods: true}
		b.Run(span, func(b *testing.B) {
			for b.Loop() {
				s.read(q)
			}
		})
	}
}

package home

import (
	"slices"
	"sync/atomic"
	"time"

	"comanda/handlers/till/articlelist"
	"comanda/schema/till"
	"comanda/store/outbox"
	"comanda/store/stock"
)

// lowCache keeps the last ranking of the low articles. The first page is refreshed all day, and a ranking reads a month's sums.
type lowCache = atomic.Pointer[lowRanking]

// lowRankingLasts bounds how long a ranking misses that old sales have left the recent days.
const lowRankingLasts = 10 * time.Minute

type lowRanking struct {
	of     []till.Article
	at     int64
	urgent []articlelist.Low
}

// fits reports whether the same articles are low, with the same levels. A sale of one of them changes its level.
func (r *lowRanking) fits(low []till.Article, now int64) bool {
	if r == nil || now < r.at || now-r.at > lowRankingLasts.Milliseconds() {
		return false
	}
	return slices.EqualFunc(r.of, low, func(a, b till.Article) bool {
		return a.SKU == b.SKU && a.Name == b.Name && a.Unit == b.Unit && a.Stock.Equal(*b.Stock)
	})
}

// readLow ranks the low articles as their own page does. Like OwingMost it gives none of a list that was cut.
func (p *TillPart) readLow(tx *outbox.Tx, cache *lowCache) error {
	low, err := stock.In(tx).Articles(stock.ArticleFilter{Low: true, Limit: MostLow + 1})
	if err != nil {
		return err
	}
	p.LowCount = min(len(low), MostLow)
	p.MoreLow = len(low) > MostLow
	if p.MoreLow {
		return nil
	}
	ranking := cache.Load()
	if !ranking.fits(low, tx.Now()) {
		ranked, err := articlelist.RankLow(tx, low)
		if err != nil {
			return err
		}
		ranking = &lowRanking{of: low, at: tx.Now(), urgent: ranked[:min(len(ranked), CardRows)]}
		cache.Store(ranking)
	}
	p.Low = ranking.urgent
	return nil
}

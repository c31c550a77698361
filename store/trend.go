package store

import (
	"context"

	"comanda/store/internal/outbox"
	"comanda/store/internal/trend"
)

// The types of trends. They are documented in the packages outbox and trend.
type (
	Sample     = outbox.Sample
	SampleKind = outbox.SampleKind
	Trend      = trend.Trend
	TrendPoint = trend.Point
)

// The kinds of samples that other packages tell apart.
const (
	SampleOK         = outbox.SampleOK
	SampleRejected   = outbox.SampleRejected
	SampleError      = outbox.SampleError
	SampleNoResponse = outbox.SampleNoResponse
)

// RollUpTrends counts the requests and runs that have ended since its last call in any process.
func RollUpTrends(ctx context.Context, db *DB) error {
	var hasMore bool
	err := db.View(ctx, func(tx *Tx) (err error) {
		hasMore, err = trend.HasSamples(tx.trendTx)
		return err
	})
	for err == nil && hasMore {
		err = db.Update(ctx, func(tx *Tx) (err error) {
			hasMore, err = trend.RollUp(tx.trendTx)
			return err
		})
	}
	return err
}

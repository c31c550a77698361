package page

import "comanda/store/shop"

// Chart is the last hour as columns, and as a table for screen readers.
type Chart struct {
	Columns []column
	Most    int64
	Empty   bool
}

// column counts the orders and effects of one span of time. Its geometry is in units of the template's viewBox.
type column struct {
	From    int64 // Unix milliseconds
	Orders  int64
	Effects int64

	X, OrdersY, OrdersHeight, EffectsY, EffectsHeight int64
}

// A column is pitch wide and at most high tall.
const (
	chartHigh  = 80
	chartPitch = 40
)

func NewChart(buckets []shop.Bucket, span int64) Chart {
	c := Chart{Empty: true}
	for _, b := range buckets {
		c.Most = max(c.Most, b.Orders, b.Effects)
	}
	height := func(n int64) int64 {
		if n == 0 {
			return 0
		}
		return max(2, n*chartHigh/c.Most)
	}
	for i, b := range buckets {
		o, e := height(b.Orders), height(b.Effects)
		c.Columns = append(c.Columns, column{b.From, b.Orders, b.Effects, int64(i) * chartPitch, chartHigh - o, o, chartHigh - e, e})
		c.Empty = c.Empty && o+e == 0
	}
	return c
}

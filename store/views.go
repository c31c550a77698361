package store

import (
	"io/fs"
	"time"

	"comanda/store/internal/views"
)

// The types of package views. They are documented there.
type (
	Alert           = views.Alert
	Balance         = views.Balance
	Cause           = views.Cause
	Change          = views.Change
	Condition       = views.Condition
	Counts          = views.Counts
	CustomerQuery   = views.CustomerQuery
	Depth           = views.Depth
	EffectTrace     = views.EffectTrace
	End             = views.End
	ExceptionFilter = views.ExceptionFilter
	Follower        = views.Follower
	Hit             = views.Hit
	IndexBacklog    = views.IndexBacklog
	Match           = views.Match
	Metrics         = views.Metrics
	Moment          = views.Moment
	NamedOrder      = views.NamedOrder
	OpenTicket      = views.OpenTicket
	NotYetDue       = views.NotYetDue
	OrderFilter     = views.OrderFilter
	OrderList       = views.OrderList
	OrderRow        = views.OrderRow
	OrderSummary    = views.OrderSummary
	Refund          = views.Refund
	RefundSummary   = views.RefundSummary
	SalesFigures    = views.SalesFigures
	SalesKey        = views.SalesKey
	SalesRow        = views.SalesRow
	ServerMetrics   = views.ServerMetrics
	SourceTotal     = views.SourceTotal
	Stats           = views.Stats
	Story           = views.Story
	Summary         = views.Summary
	Tally           = views.Tally
	Total           = views.Total
	Totals          = views.Totals
	Traces          = views.Traces
)

// The constants of package views. They are documented there.
const (
	DigestEvery         = views.DigestEvery
	EndOfTime           = views.EndOfTime
	SoldAtTill          = views.SoldAtTill
	SoldOnWeb           = views.SoldOnWeb
	IndexSet            = views.IndexSet
	MostOpen            = views.MostOpen
	MostCounted         = views.MostCounted
	Scheduled           = views.Scheduled
	HowOutside          = views.HowOutside
	HowReported         = views.HowReported
	OrderNeedsYou       = views.OrderNeedsYou
	OrderWaitsGateway   = views.OrderWaitsGateway
	OrderWaitsWarehouse = views.OrderWaitsWarehouse
	OrderDeclined       = views.OrderDeclined
	OrderTakenBack      = views.OrderTakenBack
	OrderRefunded       = views.OrderRefunded
	OrderPartRefunded   = views.OrderPartRefunded
	OrderClosed         = views.OrderClosed
	OrderDelivered      = views.OrderDelivered
)

// ErrManyRefunds is [views.ErrManyRefunds].
var ErrManyRefunds = views.ErrManyRefunds

// OrderStates is [views.OrderStates].
var OrderStates = views.OrderStates

// RemindAfter is the pause after a condition was told so many times unchanged. See [views.RemindAfter].
func RemindAfter(times int64) time.Duration { return views.RemindAfter(times) }

// TimelineWords is the catalogue of a Moment's Phrase. See [views.TimelineWords].
func TimelineWords() fs.FS { return views.TimelineWords() }

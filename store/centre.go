package store

import "comanda/store/internal/centre"

// The types of package centre. They are documented there.
type (
	Box                  = centre.Box
	BoxFilter            = centre.BoxFilter
	BoxOrder             = centre.BoxOrder
	BoxReport            = centre.BoxReport
	BoxTotal             = centre.BoxTotal
	Chain                = centre.Chain
	ForwardStep          = centre.ForwardStep
	Forwarding           = centre.Forwarding
	ReportAnswer         = centre.ReportAnswer
	ReportedCancellation = centre.ReportedCancellation
	ReportedOrder        = centre.ReportedOrder
	ReportedRefund       = centre.ReportedRefund
)

// ReportsPath is [centre.ReportsPath].
const ReportsPath = centre.ReportsPath

// The errors of package centre. They are documented there.
var (
	ErrNoBox     = centre.ErrNoBox
	ErrOtherFile = centre.ErrOtherFile
)

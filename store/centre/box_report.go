package centre

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"comanda/store/shop"
	"comanda/store/views"
)

const (
	// ReportsPath is the address of reports at a centre.
	ReportsPath = "/webhooks/centre/reports"

	reportOrders = 100
	mostExact    = 1 << 53 // the largest number that every reader of JSON keeps
)

// BoxReport is one message of a box to its centre. It holds orders as they stand, not changes, so a repeat adds nothing.
type BoxReport struct {
	Key      string          `json:"effect_key,omitempty"` // its ticket's, which is random
	Number   int64           `json:"number"`               // 1, 2, 3 …; 0 only tries the token
	Shop     string          `json:"shop"`                 // see Tx.Shop
	Restored int64           `json:"restored"`             // changes when the box has lost a part of its memory
	Unsent   int64           `json:"unsent"`               // orders left for later reports
	Orders   []ReportedOrder `json:"orders"`
}

// ReportedOrder is an order and its outcome. It holds nothing that Forget removes.
type ReportedOrder struct {
	OrderID   string           `json:"order_id"`
	Amount    string           `json:"amount"`
	Currency  string           `json:"currency"`
	DecidedAt int64            `json:"decided_at"`
	State     string           `json:"state"` // one of OrderStates
	Accepted  bool             `json:"accepted"`
	Unpaid    bool             `json:"unpaid,omitempty"`
	TakenBack bool             `json:"taken_back,omitempty"`
	ByHand    bool             `json:"by_hand,omitempty"` // a person has settled one of its effects
	AtTill    bool             `json:"at_till,omitempty"`
	Lines     []shop.Article   `json:"line_items,omitempty"`
	Refunds   []ReportedRefund `json:"refunds,omitempty"`

	// These stand apart from Refunds, so that an older centre ignores them and takes the rest.
	Cancelled *ReportedCancellation `json:"cancelled,omitempty"`
	Raised    *ReportedCancellation `json:"raised,omitempty"` // what an edit has added before the money was collected
}

// ReportedCancellation is what was left of a sale when it was cancelled, in the order's currency.
type ReportedCancellation struct {
	Amount string `json:"amount"`
	At     int64  `json:"at"`
}

// ReportedRefund is a RefundSummary with the turns that it has taken.
type ReportedRefund struct {
	Key       string `json:"key"` // "" for debt that was taken off
	Amount    string `json:"amount"`
	Currency  string `json:"currency"`
	Outcome   string `json:"outcome"`
	At        int64  `json:"at"`
	ByHand    bool   `json:"by_hand,omitempty"`
	Outside   bool   `json:"outside,omitempty"`         // it pays no return of comanda's
	FailedAt  int64  `json:"failed_later_at,omitempty"` // when the gateway last took its word back
	LostAtBox bool   `json:"lost_at_box,omitempty"`     // set by the centre: it was returned, and the restored box does not know
}

// The outcomes of a report. After the last two the box reports all its orders again.
const (
	reportRecorded = "recorded"
	reportAfterGap = "gap"    // recorded, but the centre lacks earlier ones
	reportBehind   = "behind" // the centre has another report with this number, or a later one
)

// ReportAnswer is a centre's answer to a report.
type ReportAnswer struct {
	Box     string `json:"box"`
	Key     string `json:"effect_key"`
	Outcome string `json:"outcome"`
	Last    int64  `json:"last"` // the highest number that the centre has of this box
}

// Receipt is the answer as the box keeps it with the attempt, or "" if it is not a centre's.
func (a ReportAnswer) Receipt() string {
	if !slices.Contains([]string{reportRecorded, reportAfterGap, reportBehind}, a.Outcome) || a.Last < 1 || a.Last > mostExact {
		return ""
	}
	return fmt.Sprint(a.Outcome, " ", a.Last)
}

// Check returns the first fault of a report.
func (r BoxReport) Check() error {
	switch {
	case min(r.Number, r.Restored, r.Unsent) < 0 || r.Number > mostExact || (r.Number == 0 && len(r.Orders) > 0):
		return errors.New("number must count the reports from 1, and restored and unsent can't be negative")
	case (r.Number > 0 && !shop.IsPlain(r.Key, 1, 100)) || !shop.IsPlain(r.Shop, 0, 100):
		return errors.New("effect_key and shop must be plain texts of at most 100 characters")
	case len(r.Orders) > reportOrders:
		return fmt.Errorf("a report holds at most %d orders", reportOrders)
	}
	for i, o := range r.Orders {
		if !o.valid() {
			return fmt.Errorf("orders[%d] has an id, a sum, a time or a state that this centre does not take: if the box is newer, upgrade the centre", i)
		}
	}
	return nil
}

func (o ReportedOrder) valid() bool {
	money := func(amount, code string, at int64) bool {
		whole, part, _ := strings.Cut(amount, ".")
		return shop.OnlyDigits(whole+part) && len(whole) <= 18 && len(part) <= shop.SumDecimals && shop.IsPlain(code, 3, 3) && 0 <= at && at < mostExact
	}
	return shop.IsPlain(o.OrderID, 1, 100) && money(o.Amount, o.Currency, o.DecidedAt) && slices.Contains(views.OrderStates, o.State) &&
		(o.Cancelled == nil || money(o.Cancelled.Amount, o.Currency, o.Cancelled.At)) &&
		(o.Raised == nil || money(o.Raised.Amount, o.Currency, o.Raised.At)) &&
		!slices.ContainsFunc(o.Refunds, func(r ReportedRefund) bool {
			return !money(r.Amount, r.Currency, r.At) || !slices.Contains([]string{views.MoneyReturned, views.MoneyWaiting, views.MoneyFailed, views.MoneyKept}, r.Outcome)
		})
}

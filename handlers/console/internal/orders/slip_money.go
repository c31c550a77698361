package orders

import (
	"errors"

	"comanda/handlers/console/internal/page"
	"comanda/handlers/shop/receipt"
	"comanda/schema/book"
	"comanda/schema/money"
	"comanda/store/outbox"
	"comanda/store/shop"
	"comanda/store/views"
)

// readMoney adds the order's statement, and the balance of the account that it has drawn down.
func (s *slipSheet) readMoney(tx *outbox.Tx, story views.Story) (err error) {
	if story.Money == nil || s.State == "closed" {
		return nil
	}
	st, onAccount := *story.Money, false
	if row := story.Order; row != nil && (row.Unpaid || len(st.Reduced) > 0) {
		back, err := shop.In(tx).GivenBack(*row)
		if onAccount = back.Drawn; err == nil && onAccount && s.State == "unpaid" {
			s.Balance, err = shop.In(tx).Balance(row.CustomerID, row.Currency)
		}
		if err != nil {
			return err
		}
	}
	s.Refunds, s.Deposit, s.Beyond = append(nettedRefund(st), receipt.Stated(st, onAccount)...), page.UnlessZero(st.Deposit), page.UnlessZero(st.Beyond)
	s.nameWholeRefunds(st.Amount)
	if netted := netted(st); !netted.IsZero() {
		s.Amount = st.Amount.Add(netted).String()
	}
	if less := st.OffDebt.Add(st.GivenBack); s.State == "unpaid" && !less.IsZero() {
		s.Rest = st.Amount.Less(less).String()
	}
	if s.State == "declined" && s.Deposit != "" {
		s.State = "deposit"
	} else if st.Cancelled && s.State != "declined" {
		s.State = "cancelled"
	} else if s.State == "" && !st.ToCollect.IsZero() {
		s.State = "collect"
	}
	var made, open error
	s.Returned, made = s.sum(receipt.Refund.Made)
	s.Open, open = s.sum(receipt.Refund.Open)
	return errors.Join(made, open)
}

// nameWholeRefunds calls no refund a part that gives back the whole order. The book has every refund that a person asks for
// as a part, whatever its amount.
func (s *slipSheet) nameWholeRefunds(total money.Amount) {
	for i, r := range s.Refunds {
		amount, _ := money.Parse(r.Amount) // the book wrote it
		if r.Kind == "part" && amount.Equal(total) {
			s.Refunds[i].Kind = "whole"
		}
	}
}

// netted is the amount of the refunds that an older release took off an order before its decision. The customer has paid it too.
func netted(st book.Statement) (amount money.Amount) {
	for _, r := range st.Facts().Remarks {
		if r.Says == book.Netted {
			amount = r.Amount.Like(st.Amount)
		}
	}
	return amount
}

func nettedRefund(st book.Statement) []receipt.Refund {
	if amount := netted(st); !amount.IsZero() {
		return []receipt.Refund{{Kind: "whole", Amount: amount.String(), State: receipt.RefundNoted}}
	}
	return nil
}

// sum is the total of some of the listed refunds.
func (s *slipSheet) sum(counts func(receipt.Refund) bool) (string, error) {
	var sum money.Amount
	for _, r := range s.Refunds {
		amount, err := money.Parse(r.Amount)
		if err != nil {
			return "", err
		}
		if counts(r) {
			sum = sum.Add(amount)
		}
	}
	return page.UnlessZero(sum), nil
}

package journal

import (
	"comanda/schema/money"
	"comanda/schema/till"
)

const sqlCashStep = `SELECT cash_step FROM till_settings WHERE id = 1`

// TillShop returns the shop's currency and its rounding of cash.
func (tx *Tx) TillShop() (s till.Shop, err error) {
	step := "0"
	if _, err := tx.sql.Find(sqlCashStep, nil, &step); err != nil {
		return s, err
	}
	if s.CashStep, err = money.Parse(step); err != nil {
		return s, err
	}
	s.Currency, err = tx.ArticlesCurrency()
	return s, err
}

const sqlSetCashStep = `INSERT INTO till_settings (id, cash_step) VALUES (1, $1) ON CONFLICT (id) DO UPDATE SET cash_step = excluded.cash_step`

// mostCashStep is above the smallest coin of any currency.
var mostCashStep = money.Whole(1000)

// SetCashStep has cash rounded to a step such as 0.50; 0 ends that. It returns a *till.Refusal for any other text.
func (tx *Tx) SetCashStep(typed till.Typed, who string) error {
	s, err := tx.TillShop()
	if err != nil {
		return err
	}
	if err := s.Currency.Check(); err != nil {
		return err
	}
	step, err := typed.Money(s.Currency)
	if err != nil {
		return err
	}
	if step.Above(mostCashStep) {
		return till.Refuse(till.BadAmount, string(typed), "", "cash is rounded to the smallest coin, such as 0.50, and to %s at most", mostCashStep)
	}
	if step.Equal(s.CashStep) {
		return nil
	}
	if _, err := tx.sql.Exec(sqlSetCashStep, step.String()); err != nil {
		return err
	}
	return tx.Log(who, "cash step set", "", step.String())
}

package journal

import (
	"comanda/schema/money"
	"comanda/schema/till"
)

// The values of till_settings.costs.
const (
	costsWithTax    = "with tax"
	costsWithoutTax = "without tax"
)

const sqlTillSettings = `SELECT cash_step, costs FROM till_settings WHERE id = 1`

// TillShop returns the shop's currency, its rounding of cash, and how it types costs.
func (tx *Tx) TillShop() (s till.Shop, err error) {
	step, costs := "0", ""
	if _, err := tx.sql.Find(sqlTillSettings, nil, &step, &costs); err != nil {
		return s, err
	}
	s.CostsWithTax, s.CostsSaid = costs == costsWithTax, costs != ""
	if s.CashStep, err = money.Parse(step); err != nil {
		return s, err
	}
	s.Currency, err = tx.stock.ArticlesCurrency()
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

const sqlSetCosts = `INSERT INTO till_settings (id, cash_step, costs) VALUES (1, '0', $1) ON CONFLICT (id) DO UPDATE SET costs = excluded.costs`

// SetCostsWithTax says whether people type and read costs with tax. The stored costs are without tax, and stay as they are.
func (tx *Tx) SetCostsWithTax(with bool, who string) error {
	s, err := tx.TillShop()
	if err != nil {
		return err
	}
	if s.CostsSaid && s.CostsWithTax == with {
		return nil
	}
	costs := costsWithoutTax
	if with {
		costs = costsWithTax
	}
	if _, err := tx.sql.Exec(sqlSetCosts, costs); err != nil {
		return err
	}
	if with {
		return tx.Log(who, "costs typed with tax", "", "")
	}
	return tx.Log(who, "costs typed without tax", "", "")
}

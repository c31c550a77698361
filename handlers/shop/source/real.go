package source

import (
	"errors"
	"strings"

	"comanda/schema/translate"
)

// FitReal names the settings that these sources lack for real effects: money and stock outside move once for each sale,
// and for customers without a limit as the shop has said.
func FitReal(all []Config, refunds bool) error {
	var problems []error
	for _, c := range all {
		if refunds && c.Unknown == "" && (c.Credit == nil || *c.Credit) {
			problems = append(problems, translate.Errorf("source %s: refunds are REAL, and the source does not say what happens with customers who have no credit limit: write credit = false if everything is paid at once, or unknown = \"review\", \"refund\" or \"accept\"", c.Name))
		}
		if len(all) > 1 && !c.OwnSales && (c.PaymentIDs == nil || !*c.PaymentIDs) {
			problems = append(problems, translate.Errorf("source %s: effects are REAL, and without payment ids comanda can't tell whether another source reports the same sale: write own-sales = true if none does, or payment-ids = true if your map gives refs.payment", c.Name))
		}
	}
	return errors.Join(problems...)
}

// MayNamePayments reports whether the source's mapping can give a payment id. A preset says so; of a shop's own map only
// its text is known.
func (c Config) MayNamePayments() bool {
	if c.PaymentIDs != nil && *c.PaymentIDs {
		return true
	}
	preset, _ := Preset(c.Preset) // without one, the map is the shop's own
	return c.Map != preset.Map && strings.Contains(c.Map, "payment")
}

package stock

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"comanda/schema/till"
	"comanda/store/outbox"
)

// SetTaxRate gives the articles with some present or former codes a tax rate, and counts those that had another. Their
// prices stay, and so do their costs as the shop types them. Each is read in this transaction, so no other edit is undone,
// and a repeat changes nothing. It returns a *till.Refusal before anything is written.
func (tx *Tx) SetTaxRate(skus []string, rate till.Typed, shop till.Shop, who string) (changed int, err error) {
	byCode, err := tx.ArticlesWith(skus)
	if err != nil {
		return 0, err
	}
	patch := till.ArticlePatch{CostsWithTax: shop.CostsWithTax}
	patch.Set(till.FieldTaxRate, string(rate))
	bySKU := map[string]till.Article{} // two codes may be one article's
	for _, a := range byCode {
		bySKU[a.SKU] = a
	}
	var changes []ArticleChange
	for _, sku := range slices.Sorted(maps.Keys(bySKU)) {
		was := bySKU[sku]
		a, err := patch.Apply(was)
		if err != nil {
			return 0, err
		}
		if !a.TaxRate.Equal(was.TaxRate) {
			changes = append(changes, ArticleChange{Article: a, Was: &was})
		}
	}
	if len(changes) == 0 {
		return 0, nil
	}
	if err := tx.put(changes, CostByTax, who); err != nil {
		return 0, err
	}
	percent := changes[0].TaxRate.String()
	return len(changes), tx.LogAct(outbox.OperatorAction{
		Who:    who,
		Code:   outbox.LogTaxRateSet,
		Detail: fmt.Sprintf("%d to %s %%", len(changes), percent),
		Args:   outbox.Says("tax_rate", "changed", strconv.Itoa(len(changes)), "percent", percent),
	})
}

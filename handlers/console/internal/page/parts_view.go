package page

import (
	"html/template"
	"maps"
	"slices"
	"strings"

	"github.com/bojanz/currency"
)

// partFuncs make the views of the shared parts.
func (l *Language) partFuncs() template.FuncMap {
	return template.FuncMap{
		"sums":      l.commaSums,
		"tilltabs":  l.tillTabs,
		"setupstep": l.setUpStep,

		"statuschip":   l.statusChip,
		"effectname":   l.effectName,
		"releasedrows": l.releasedRows,
		"attemptrows":  l.attemptRows,
		"modechip":     l.modeChip,
		"targethealth": l.targetHealth,
		"runchip":      l.runChip,
		"runrows":      l.runRows,

		"orderchip":     l.orderChip,
		"orderrows":     l.orderRows,
		"exceptionsof":  l.exceptionRows,
		"exceptionsfor": l.personsExceptionRows,

		"decimaloptions": l.decimalOptions,
		"columnfields":   l.columnFields,
		"listsample":     l.listSample,
	}
}

// chip is a word for a state, in a coloured frame.
type chip struct {
	Class string
	Label string
}

type selectOption struct {
	Value      string
	Label      string
	IsSelected bool
}

// separatorBefore is what stands before the item with this index, in a list that has markup.
func separatorBefore(index int) string {
	if index == 0 {
		return ""
	}
	return ", "
}

func (l *Language) commaSums(sums []currency.Amount) string {
	var texts []string
	for _, sum := range sums {
		texts = append(texts, l.Amount(sum.Number(), sum.CurrencyCode()))
	}
	return strings.Join(texts, ", ")
}

func (l *Language) tillTabs(current string, mayOperate bool) []menuItem {
	tabs := []menuItem{
		{Label: l.Say("till.title"), Href: TillPath, IsCurrent: current == "till"},
		{Label: l.Say("till_return.title"), Href: TillPath + "/return", IsCurrent: current == "till_return"},
		{Label: l.Say("till_drawer.title"), Href: TillPath + "/drawer", IsCurrent: current == "till_drawer"},
	}
	if mayOperate {
		tabs = append(tabs, menuItem{Label: l.Say("cashiers.title"), Href: "/cashiers", IsCurrent: current == "cashiers"})
	}
	if !mayOperate || current == "till_receive" { // the owner has a page of her own for deliveries, with costs
		tabs = append(tabs, menuItem{Label: l.Say("till_receive.title"), Href: TillPath + "/receive", IsCurrent: current == "till_receive"})
	}
	return tabs
}

type setUpStepView struct {
	Heading string
	Why     string
}

func (l *Language) setUpStep(step string) setUpStepView {
	return setUpStepView{Heading: l.Say("step.do." + step), Why: l.Say("step.why." + step)}
}

// HiddenField is a hidden input of a form.
type HiddenField struct {
	Name  string
	Value string
}

// Hidden lists the form's fields in the order of their names.
func (u *Undo) Hidden() (fields []HiddenField) {
	for _, name := range slices.Sorted(maps.Keys(u.Fields)) {
		for _, value := range u.Fields[name] {
			fields = append(fields, HiddenField{Name: name, Value: value})
		}
	}
	return fields
}

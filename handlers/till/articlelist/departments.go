package articlelist

import (
	"cmp"
	"maps"
	"slices"

	"comanda/handlers/till/listimport"
	"comanda/schema/till"
	"comanda/store/shop"
)

// spellDepartments gives each new spelling in the list the one that its department has, so that "bebidas" joins "Bebidas"
// as it does in an article's form. A new department takes its first spelling in the list, and so does one whose articles
// the list respells all together. A second import then changes nothing.
func (p *planner) spellDepartments(leftOut listimport.Places) map[string]string {
	var unknown []string
	spellings := map[string]string{}
	for i := range p.entries {
		typed := p.entries[i].given()[till.FieldDepartment]
		isNew := typed != "" && p.departments[typed] == 0 && spellings[typed] == ""
		if isNew && !leftOut[p.entries[i].at] {
			unknown = append(unknown, typed)
			spellings[typed] = typed
		}
	}
	if len(unknown) == 0 {
		return nil
	}
	byFold := map[string]string{}
	for _, department := range slices.Concat(p.stayingDepartments(leftOut), unknown) {
		folded := shop.Fold(department)
		byFold[folded] = cmp.Or(byFold[folded], department)
	}
	for _, typed := range unknown {
		spellings[typed] = byFold[shop.Fold(typed)]
	}
	return spellings
}

// stayingDepartments are the shop's spellings that an article for sale still has after the import, sorted.
func (p *planner) stayingDepartments(leftOut listimport.Places) []string {
	counts := maps.Clone(p.departments)
	for i, m := range p.meanings {
		typed := p.entries[i].given()[till.FieldDepartment]
		if typed == "" || leftOut[p.entries[i].at] {
			continue
		}
		if p.departments[typed] > 0 {
			counts[typed]++
		}
		if m.was != nil && !m.was.archived {
			was, _ := m.was.unpack()
			counts[was.Department]--
		}
	}
	maps.DeleteFunc(counts, func(_ string, count int) bool { return count <= 0 })
	return slices.Sorted(maps.Keys(counts))
}

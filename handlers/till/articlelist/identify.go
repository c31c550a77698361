package articlelist

import (
	"cmp"
	"slices"
	"strings"

	"comanda/schema/till"
	"comanda/store/shop"
)

// meaning says which article a row is.
type meaning struct {
	was     *knownArticle // nil for a new one
	sku     string        // its code after the import; "" for a row that means nothing
	takesID bool          // another article has had the row's id
}

// identify finds the article of each row: by its vendor's id, by its code, and last by what a renamed article had before.
// A row can't be judged alone, since a code may pass from one article to another within the list.
func (p *planner) identify(entries []entry) []meaning {
	owners := p.ownersOfIDs(entries)
	leaving := p.leavingCodes(entries, owners)
	all, claimed := make([]meaning, len(entries)), map[*knownArticle]bool{}
	var unknownCodes []int
	for i, e := range entries {
		owner, coded := owners[i], p.withCode(e)
		if leaving[coded] {
			coded = nil
		}
		switch {
		case !e.namesSomething():
		case owner != nil && leaving[owner]:
			all[i] = meaning{was: owner, sku: e.SKU}
		case owner != nil && coded != nil && owner != coded:
			p.refuseTwoArticles(e, owner, coded)
			all[i] = meaning{was: coded, sku: coded.SKU, takesID: true}
		case owner != nil:
			all[i] = meaning{was: owner, sku: owner.SKU}
		case coded != nil:
			all[i] = meaning{was: coded, sku: coded.SKU}
		case e.SKU == "":
			all[i] = p.withoutCode(e)
		default:
			unknownCodes = append(unknownCodes, i)
		}
		claimed[all[i].was] = true
	}
	for _, i := range unknownCodes {
		all[i] = p.withUnknownCode(entries[i], claimed)
		claimed[all[i].was] = true
	}
	return all
}

// withCode returns the article whose present code the row has, or nil.
func (p *planner) withCode(e entry) *knownArticle {
	if e.SKU == "" {
		return nil
	}
	if a := cmp.Or(p.withSKU(e.SKU), p.byKey[till.CodeKey(e.SKU)]); a != nil && till.CodeKey(a.SKU) == till.CodeKey(e.SKU) {
		return a
	}
	if a := p.named(e.Name); a != nil && hasCode(a, e.SKU) {
		return a
	}
	return nil
}

// hasCode also knows that a spreadsheet makes 7 of 007.
func hasCode(a *knownArticle, sku string) bool {
	return till.CodeKey(a.SKU) == till.CodeKey(sku) || strings.TrimLeft(a.SKU, "0") == sku
}

// ownersOfIDs gives each row the article that has its vendor's id, or nil.
func (p *planner) ownersOfIDs(entries []entry) []*knownArticle {
	owners, rowsOf, isImported := make([]*knownArticle, len(entries)), map[*knownArticle]int{}, map[*knownArticle]bool{}
	for i, e := range entries {
		if e.hasID && e.namesSomething() {
			owners[i] = p.ownerOfID(e)
			rowsOf[owners[i]]++
			isImported[p.ids.imported[e.id()]] = true
		}
	}
	for i, e := range entries {
		owner := owners[i]
		if owner == nil {
			continue
		}
		// Orders may have given one article the ids of several products. The row with its imported id keeps it, or else
		// the row with its code.
		keepsIt := p.ids.imported[e.id()] == owner || (!isImported[owner] && p.withCode(e) == owner)
		if rowsOf[owner] > 1 && !keepsIt {
			owners[i] = nil
			continue
		}
		mayBeAnother := e.id().Recurs() && p.withCode(e) == nil && !resembles(e, owner)
		if mayBeAnother && p.opt.IDs != FollowIDs {
			p.Faults.Add(e.at, OtherShop.With(e.id().ID, owner.Name, e.Name))
		}
	}
	return owners
}

func (p *planner) ownerOfID(e entry) *knownArticle {
	if a := p.ids.imported[e.id()]; a != nil {
		return a
	}
	coded := p.withCode(e)
	for _, a := range p.ids.taught[e.id()] {
		// With several shops of the vendor, the list does not say whose export it is.
		if len(p.ids.sources[e.id().Vendor]) == 1 || (coded == nil && resembles(e, a)) {
			return a
		}
	}
	if coded != nil || e.id().IsHandle() {
		return nil
	}
	return p.withMadeCode(e.identity) // an earlier release kept the id only there
}

// withMadeCode returns the article whose code an import has made of an identity, if that is its code or ever was.
func (p *planner) withMadeCode(identity string) *knownArticle {
	made := till.MadeCode(identity)
	return cmp.Or(p.withSKU(made), p.byKey[made])
}

// resembles reports whether a row has more in common with an article than an id.
func resembles(e entry, a *knownArticle) bool {
	for _, code := range append([]string{e.SKU}, e.Barcodes...) {
		if slices.ContainsFunc(a.Codes(), func(own string) bool { return till.CodeKey(own) == till.CodeKey(code) }) {
			return true
		}
	}
	return e.Name == "" || till.NamesAlike(e.Name, a.Name)
}

// leavingCodes are the articles that get another code by their vendor's id. That code must be free, or be left too.
func (p *planner) leavingCodes(entries []entry, owners []*knownArticle) map[*knownArticle]bool {
	leaving, waitingFor := map[*knownArticle]bool{}, map[*knownArticle][]*knownArticle{}
	for i, e := range entries {
		owner := owners[i]
		givesCode := e.SKU != "" && !e.sheet.codeIsID
		if owner == nil || !givesCode || hasCode(owner, e.SKU) {
			continue
		}
		leaving[owner] = true
		if holder := p.withCode(e); holder != nil {
			waitingFor[holder] = append(waitingFor[holder], owner)
		}
	}
	var staying []*knownArticle
	for holder := range waitingFor {
		if !leaving[holder] {
			staying = append(staying, holder)
		}
	}
	for i := 0; i < len(staying); i++ {
		for _, blocked := range waitingFor[staying[i]] {
			if leaving[blocked] {
				delete(leaving, blocked)
				staying = append(staying, blocked)
			}
		}
	}
	return leaving
}

// refuseTwoArticles is the fault of a row whose id is one article's, and whose code is another's.
func (p *planner) refuseTwoArticles(e entry, owner, coded *knownArticle) {
	if !e.id().IsHandle() && p.opt.IDs != FollowIDs {
		p.Faults.Add(e.at, IDOfAnother.With(e.id().ID, owner.Name, e.SKU, coded.Name))
	}
}

// withoutCode is the meaning of a row without a code, whose id is no article's.
func (p *planner) withoutCode(e entry) meaning {
	identity := cmp.Or(e.identity, shop.Fold(e.Name))
	made := p.withMadeCode(identity)
	if e.identity != "" && made != nil {
		return meaning{was: made, sku: made.SKU}
	}
	for _, code := range e.Barcodes {
		if a := p.byKey[till.CodeKey(code)]; a != nil {
			return meaning{was: a, sku: a.SKU}
		}
	}
	if e.identity != "" {
		return meaning{sku: till.MadeCode(identity)}
	}
	a := cmp.Or(made, p.named(e.Name))
	if a != nil && (len(a.Barcodes) == 0 || len(e.Barcodes) == 0) {
		return meaning{was: a, sku: a.SKU}
	}
	if len(e.Barcodes) > 0 {
		return meaning{sku: e.Barcodes[0]}
	}
	return meaning{sku: till.MadeCode(identity)}
}

// withUnknownCode is the meaning of a row whose code is no article's present one. claimed are the articles of other rows.
func (p *planner) withUnknownCode(e entry, claimed map[*knownArticle]bool) meaning {
	isFree := func(a *knownArticle) bool { return a != nil && !claimed[a] }
	key := till.CodeKey(e.SKU)
	once := p.byKey[key]
	if isFree(once) && slices.ContainsFunc(once.FormerCodes, func(code string) bool { return till.CodeKey(code) == key }) {
		return meaning{was: once, sku: once.SKU}
	}
	// An article has got a code. A made one that is no longer its present code says nothing: the row may be a namesake.
	made := p.withSKU(till.MadeCode(cmp.Or(e.identity, shop.Fold(e.Name))))
	if isFree(made) && (e.id().IsHandle() || resembles(e, made)) {
		return meaning{was: made, sku: e.SKU}
	}
	for _, code := range e.Barcodes {
		a := p.byKey[till.CodeKey(code)]
		if isFree(a) && till.NamesAlike(e.Name, a.Name) {
			return meaning{was: a, sku: e.SKU}
		}
	}
	return meaning{sku: e.SKU}
}

// named returns the only known article with a name, or nil.
func (p *planner) named(name string) *knownArticle {
	if p.byName == nil {
		p.byName = map[string][]*knownArticle{}
		for _, a := range p.known {
			p.byName[shop.Fold(a.Name)] = append(p.byName[shop.Fold(a.Name)], a)
		}
	}
	if all := p.byName[shop.Fold(name)]; len(all) == 1 {
		return all[0]
	}
	return nil
}

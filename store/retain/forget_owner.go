package retain

import (
	"encoding/json"
	"slices"
	"strings"

	"comanda/store/shop"
)

// The ends of the paths under which senders name a customer. Elsewhere the same value is a quantity or another id.
const customerMembersJSON = `["customer", "customer_id", "customerId", "customer.id", "payer.id", "shopperReference"]`

// idEndings end the paths of ids that keep a ticket from being erased, once a path has lost its case, - and _ and array marks.
// They take more spellings than the search does, since keeping is the safe side.
var idEndings = []string{"customer", "customerid", "customer.id", "payer.id", "shopperreference"}

var plainPath = strings.NewReplacer("_", "", "-", "", "s[]", "", "[]", "")

// mention is a customer's id in a JSON text. member is the one of idEndings under which it stands.
type mention struct{ member, id string }

// mentionsIn lists the customers that JSON texts name. The number 42 and the string "42" are one id.
func mentionsIn(texts ...string) (all []mention) {
	for _, text := range texts {
		decoder := json.NewDecoder(strings.NewReader(text))
		decoder.UseNumber()
		var doc any
		_ = decoder.Decode(&doc) // a text that is no JSON names nobody
		all = appendMentions(all, "", doc)
	}
	return all
}

func appendMentions(all []mention, path string, value any) []mention {
	switch value := value.(type) {
	case map[string]any:
		for name, member := range value {
			all = appendMentions(all, path+"."+strings.ToLower(name), member)
		}
	case []any:
		for _, item := range value {
			all = appendMentions(all, path+"[]", item)
		}
	case json.Number:
		return appendMentions(all, path, value.String())
	case string:
		if value == "" || value == shop.Forgotten {
			return all
		}
		for _, member := range idEndings {
			if strings.HasSuffix(plainPath.Replace(path), member) {
				return append(all, mention{member, foldID(value)})
			}
		}
	}
	return all
}

// otherCustomers lists the ids of other customers that a ticket or a run names. own are the customer's ids.
//
// input is what the payload or the run's input names, and rest is what the steps, results and signals name. A gateway has
// its own id for the same person. So if the input names the customer, an id in the rest is another customer's only if it
// stands under the same member.
func otherCustomers(own []string, input, rest []mention) (others []string) {
	var ownMembers []string
	for _, m := range input {
		if slices.Contains(own, m.id) {
			ownMembers = append(ownMembers, m.member)
		} else {
			others = append(others, m.id)
		}
	}
	for _, m := range rest {
		isGatewaysID := len(ownMembers) > 0 && !slices.Contains(ownMembers, m.member)
		if !isGatewaysID && !slices.Contains(own, m.id) {
			others = append(others, m.id)
		}
	}
	return distinct(others)
}

// ownIDs are the ids that mean the customer: each spelling, also without its source, the name, and those given as the same.
func ownIDs(spellings []string, accounts []shop.Customer, sameAs []string) []string {
	own := slices.Concat(spellings, sameAs)
	for _, c := range accounts {
		own = append(own, c.Name)
	}
	for _, id := range spellings {
		if shop.IsOfSource(id) {
			_, atSource, _ := strings.Cut(id, "/")
			own = append(own, atSource)
		}
	}
	for i, id := range own {
		own[i] = foldID(id)
	}
	return own
}

package target

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// A lookup knows a request by the key that send has written into its body. If amend removed that key, the lookup would answer
// "absent" for a request that has arrived, and the ticket would be sent twice.

// amended is the body after amend. It is an error if amend has removed or changed a member with the ticket's key.
func (d *Dialect) amended(body any, t ticket) (any, error) {
	result, err := d.run("amend", body, t)
	if err != nil {
		return nil, err
	}
	if t.Key == "" || t.isUnkept(result) {
		return result, nil
	}
	written, kept := keyMembers(body, "", t.Key), keyMembers(result, "", t.Key)
	if d.Config.Vendor == "woocommerce" && len(kept) > 0 { // its lookup takes either of two members, and the preset's amend removes one
		return result, nil
	}
	for _, member := range written {
		i := slices.Index(kept, member)
		if i < 0 {
			return nil, fmt.Errorf(`amend removes or changes %s, which holds the ticket's key: set single members, as in .metadata.shop = "centro", and retry`, member.name)
		}
		kept = slices.Delete(kept, i, i+1)
	}
	return result, nil
}

// keyMember has no path, since amend may wrap the whole body.
type keyMember struct{ name, text string }

// keyMembers lists the texts that contain a key, at any depth of the member with this name.
func keyMembers(value any, name, key string) (all []keyMember) {
	switch value := value.(type) {
	case string:
		if strings.Contains(value, key) {
			return []keyMember{{name, value}}
		}
	case []any:
		for _, item := range value {
			all = append(all, keyMembers(item, name, key)...)
		}
	case map[string]any:
		for _, inner := range slices.Sorted(maps.Keys(value)) {
			all = append(all, keyMembers(value[inner], inner, key)...)
		}
	}
	return all
}

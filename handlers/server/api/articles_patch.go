package api

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/labstack/echo/v4"

	"comanda/handlers/server/problem"
	"comanda/schema/till"
)

// readArticlePatch reads a body whose members are an article's fields. The member sku only repeats the address, and new_sku
// renames. A cost is without tax, however the shop types it, so a new rate leaves it as it is.
func readArticlePatch(c echo.Context) (patch till.ArticlePatch, namedSKU string, err error) {
	var members map[string]json.RawMessage
	if err := readRequest(c, &members); err != nil {
		return patch, "", err
	}
	fields := till.ArticleFields()
	for _, member := range slices.Sorted(maps.Keys(members)) {
		value := members[member]
		name := strings.ToLower(member) // as encoding/json reads every other body
		switch name {
		case till.FieldSKU:
			err = json.Unmarshal(value, &namedSKU)
		case "forget_codes":
			err = json.Unmarshal(value, &patch.ForgetCodes)
		case "new_sku":
			var newSKU string
			err = json.Unmarshal(value, &newSKU)
			if newSKU != "" {
				patch.Set(till.FieldSKU, newSKU)
			}
		default:
			i := slices.IndexFunc(fields, func(f till.ArticleField) bool { return f.Name == name })
			if i < 0 {
				return patch, "", problem.BadRequest(fmt.Sprintf("unknown field %.180q", member))
			}
			err = setMember(&patch, fields[i], value)
		}
		if err != nil {
			return patch, "", problem.BadRequest(fmt.Sprintf("%q is not what it should be", name))
		}
	}
	return patch, namedSKU, nil
}

// setMember takes null for an empty value.
func setMember(patch *till.ArticlePatch, f till.ArticleField, value json.RawMessage) (err error) {
	switch f.Kind {
	case till.NumberField:
		var number till.Typed
		err = json.Unmarshal(value, &number)
		patch.Set(f.Name, string(number))
	case till.FlagField:
		var flag bool
		err = json.Unmarshal(value, &flag)
		patch.Set(f.Name, strconv.FormatBool(flag))
	case till.ListField:
		var list []string
		err = json.Unmarshal(value, &list)
		patch.SetList(f.Name, list)
	default:
		var text string
		err = json.Unmarshal(value, &text)
		patch.Set(f.Name, text)
	}
	return err
}

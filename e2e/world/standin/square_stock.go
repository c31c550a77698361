package standin

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

func (s square) adjust(c *Call) Answer {
	in := c.object()
	key, changes := typed[string](in, "idempotency_key"), typed[[]any](in, "changes")
	if len(changes) != 1 || text(changes[0], "type") != "ADJUSTMENT" {
		return s.invalid("INVALID_VALUE", "This stand-in takes JSON with one change, of the type ADJUSTMENT.")
	}
	change := typed[Object](changes[0], "adjustment")
	article := typed[string](change, "catalog_object_id")
	when, err := time.Parse(time.RFC3339, text(change, "occurred_at"))
	kind := map[string]string{"IN_STOCK SOLD": "inventory", "IN_STOCK WASTE": "inventory", "NONE IN_STOCK": "release",
		"UNLINKED_RETURN IN_STOCK": "release"}[text(change, "from_state")+" "+text(change, "to_state")]
	switch {
	case key == "" || article == "" || s.location(change) == "":
		return s.invalid("MISSING_REQUIRED_PARAMETER", "idempotency_key, catalog_object_id and the location must be set.")
	case len(key) > 128 || len(text(change, "reference_id")) > 255:
		return s.invalid("VALUE_TOO_LONG", "idempotency_key has at most 128 characters, reference_id 255.")
	case !positive(typed[string](change, "quantity")):
		return s.invalid("EXPECTED_STRING", "quantity must be a positive number in a string.")
	case kind == "":
		return s.invalid("INVALID_VALUE", "There is no such transition from from_state to to_state.")
	case err != nil || when.After(c.Now) || c.Now.Sub(when) > 24*time.Hour:
		return s.invalid("INVALID_TIME", "occurred_at must be within the last 24 hours.")
	}
	made := c.Make(key, Effect{Kind: kind, Subject: article, Fields: change})
	switch made.Refused {
	case 0:
		return ok(Object{"changes": []any{s.showChange(made.Effect)}})
	case Declined, Refunded:
		return s.invalid("INVALID_VALUE", "The catalog object has no stock to track.")
	}
	return s.Refusal(made.Refused)
}

// location is an adjustment's location. Newer versions of the API name it for each side.
func (square) location(change Object) string {
	return cmp.Or(text(change, "location_id"), text(change, "from_location_id"), text(change, "to_location_id"))
}

func (square) showChange(e Effect) Object {
	return Object{"type": "ADJUSTMENT", "adjustment": merged(e.Fields,
		Object{"id": fmt.Sprintf("LAB%08d", e.ID), "catalog_object_type": "ITEM_VARIATION", "created_at": stamp(e.At)})}
}

func (s square) changes(c *Call) Answer {
	in := c.object()
	excludes := func(filter string, value any) bool {
		return in[filter] != nil && !slices.Contains(typed[[]any](in, filter), value)
	}
	all := slices.DeleteFunc(since(movements(c, ""), text(in, "updated_after")), func(e Effect) bool {
		return excludes("catalog_object_ids", e.Subject) || excludes("location_ids", s.location(e.Fields))
	})
	slices.SortFunc(all, func(a, b Effect) int { return cmp.Compare(a.ID, b.ID) })
	return s.pageOf("changes", each(all, s.showChange), text(in, "cursor"), text(in, "limit"))
}

func (square) searchCatalog(c *Call) Answer {
	query := at(c.object(), "query", "exact_query")
	if text(query, "attribute_name") != "sku" {
		return ok(Object{})
	}
	sku := text(query, "attribute_value")
	return ok(Object{"objects": []any{Object{"type": "ITEM_VARIATION", "id": fmt.Sprint("LAB", articleID(sku)),
		"item_variation_data": Object{"sku": sku, "track_inventory": true}}}})
}

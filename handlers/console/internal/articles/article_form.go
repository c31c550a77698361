package articles

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/url"
	"strconv"
	"strings"

	"comanda/handlers/console/internal/page"
	"comanda/schema/till"
)

// An article's form may stay open while a delivery, a percentage or an import changes the article. So the form carries
// what it has shown, and saving it changes only the fields that the person has edited.

var articleFields = till.ArticleFields()

// inputNames has the inputs that are not called as their field is.
var inputNames = map[string]string{till.FieldTaxRate: "tax", till.FieldFirstTaxRate: "first-tax"}

// formValues are the texts in an article's form, by field. A list has a line for each item. The code is not among them.
type formValues map[string]string

// valuesOf fills the form for an article. withTax says how its cost is typed.
func valuesOf(a till.Article, withTax bool) formValues {
	values := formValues{}
	for _, f := range articleFields {
		values[f.Name] = f.Text(&a)
		if f.Kind == till.ListField {
			values[f.Name] = textOfJSON([]byte(f.Text(&a)))
		}
	}
	delete(values, till.FieldSKU)
	values[till.FieldCost] = string(till.Shop{CostsWithTax: withTax}.TypedCost(a))
	if a.FirstTaxRate.IsZero() {
		values[till.FieldFirstTaxRate] = ""
	}
	return values
}

// textOfJSON turns a text, a flag or a list into one of the formValues.
func textOfJSON(value []byte) string {
	var items []string
	if json.Unmarshal(value, &items) == nil {
		return strings.Join(items, "\n")
	}
	var single any
	_ = json.Unmarshal(value, &single) // the caller has valid JSON
	return fmt.Sprint(single)
}

// carried is the value of the form's field "shown".
func (v formValues) carried() string {
	text, _ := json.Marshal(v) // texts always can be
	return string(text)
}

// readCarried is nil for the page of a release that sent nothing. The last release sent flags and lists as JSON has them.
func readCarried(text string) formValues {
	var members map[string]json.RawMessage
	if json.Unmarshal([]byte(text), &members) != nil {
		return nil
	}
	values := formValues{}
	for name, value := range members {
		values[name] = textOfJSON(value)
	}
	return values
}

// readValues returns the fields that the page of a form had. That of an older release lacks some.
func readValues(form url.Values, shown formValues) formValues {
	values := formValues{}
	for _, f := range articleFields {
		input := cmp.Or(inputNames[f.Name], f.Name)
		_, wasShown := shown[f.Name]
		// An empty checkbox sends nothing. This one came with the cost.
		isUnticked := f.Name == till.FieldUntracked && form.Has("cost")
		if f.Name == till.FieldSKU || !(wasShown || isUnticked || form.Has(input)) {
			continue
		}
		text := strings.TrimSpace(form.Get(input))
		switch {
		case f.Kind == till.FlagField:
			text = strconv.FormatBool(form.Has(input))
		case f.Kind == till.ListField:
			text = strings.Join(itemsOf(text), "\n")
		case f.Name == till.FieldPrice || f.Name == till.FieldCost:
			text = strings.Trim(text, page.MoneySigns)
		}
		values[f.Name] = text
	}
	// Buttons set this one, and a hidden field carries it.
	staysArchived := form.Get("archived") != "" && form.Get("do") != "restore"
	values[till.FieldArchived] = strconv.FormatBool(staysArchived || form.Get("do") == "archive")
	return values
}

// itemsOf are the lines of a text that are not empty.
func itemsOf(text string) (items []string) {
	for line := range strings.Lines(text) {
		if item := strings.TrimSpace(line); item != "" {
			items = append(items, item)
		}
	}
	return items
}

// patch has the values that differ from those which were shown.
func (v formValues) patch(shown formValues) (p till.ArticlePatch) {
	for _, f := range articleFields {
		text, isSent := v[f.Name]
		before, wasShown := shown[f.Name]
		switch {
		case !isSent || (wasShown && text == before):
		case f.Kind == till.ListField:
			p.SetList(f.Name, itemsOf(text))
		default:
			p.Set(f.Name, text)
		}
	}
	return p
}

// replacedEdits has the values that another person gave an article while the form was open, and that the form has replaced.
func replacedEdits(shown, was, now formValues) formValues {
	replaced := formValues{}
	for name, text := range was {
		before, wasShown := shown[name]
		if wasShown && text != before && text != now[name] {
			replaced[name] = text
		}
	}
	return replaced
}

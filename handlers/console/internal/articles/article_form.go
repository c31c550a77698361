package articles

import (
	"cmp"
	"encoding/json"
	"maps"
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
			values[f.Name] = linesOfList(f.Text(&a))
		}
	}
	delete(values, till.FieldSKU)
	values[till.FieldCost] = string(till.Shop{CostsWithTax: withTax}.TypedCost(a))
	if a.FirstTaxRate.IsZero() {
		values[till.FieldFirstTaxRate] = ""
	}
	return values
}

// linesOfList turns the text of a till.ListField into a line for each item.
func linesOfList(list string) string {
	var items []string
	_ = json.Unmarshal([]byte(list), &items) // such a text is always a JSON array of strings
	return strings.Join(items, "\n")
}

// carried is the value of the form's field "shown".
func (v formValues) carried() string {
	text, _ := json.Marshal(v) // texts always can be
	return string(text)
}

// readCarried is the reverse of carried. It returns false unless the text has every field of the form, since a field that
// is missing would count as edited.
func readCarried(text string) (shown formValues, ok bool) {
	if json.Unmarshal([]byte(text), &shown) != nil {
		return nil, false
	}
	for _, f := range articleFields {
		if _, has := shown[f.Name]; !has && f.Name != till.FieldSKU {
			return nil, false
		}
	}
	return shown, true
}

// readValues reads the fields of a form that was sent.
func readValues(form url.Values) formValues {
	values := formValues{}
	for _, f := range articleFields {
		if f.Name == till.FieldSKU {
			continue
		}
		input := cmp.Or(inputNames[f.Name], f.Name)
		text := strings.TrimSpace(form.Get(input))
		switch {
		case f.Kind == till.FlagField:
			text = strconv.FormatBool(form.Has(input))
		case f.Kind == till.ListField:
			text = strings.Join(itemsOf(text), "\n")
		}
		values[f.Name] = text
	}
	// Buttons set this one, and a hidden field carries it.
	staysArchived := form.Get("archived") != "" && form.Get("do") != "restore"
	values[till.FieldArchived] = strconv.FormatBool(staysArchived || form.Get("do") == "archive")
	return values
}

// inRegion writes the numbers as their fields show them.
func (v formValues) inRegion(l *page.Language) formValues {
	written := maps.Clone(v)
	for _, f := range articleFields {
		if f.Kind == till.NumberField {
			written[f.Name] = l.Decimal(v[f.Name])
		}
	}
	return written
}

// readNumbers is the reverse of inRegion.
func (v formValues) readNumbers(l *page.Language) (formValues, error) {
	read := maps.Clone(v)
	for _, f := range articleFields {
		text := v[f.Name]
		var number till.Typed
		var err error
		switch f.Name {
		case till.FieldPrice, till.FieldCost:
			number, err = l.ReadAmount(text, v[till.FieldCurrency])
		case till.FieldMinimum:
			number, err = l.ReadQuantity(text, till.Unit(v[till.FieldUnit]))
		case till.FieldTaxRate, till.FieldFirstTaxRate:
			number = page.ReadPercent(text)
		default:
			continue
		}
		if err != nil {
			return nil, err
		}
		read[f.Name] = string(number)
	}
	return read, nil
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

// patch has the values that differ from those which were shown. For a new article, shown is nil.
func (v formValues) patch(shown formValues) (p till.ArticlePatch) {
	for _, f := range articleFields {
		text := v[f.Name]
		switch {
		case f.Name == till.FieldSKU || text == shown[f.Name]:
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
		if text != shown[name] && text != now[name] {
			replaced[name] = text
		}
	}
	return replaced
}

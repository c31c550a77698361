package upgrade

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"comanda/store/outbox"
)

// The statements of a scrub, without their tables and columns.
const (
	sliceForm      = `SELECT id, %s FROM %s WHERE id > $1 ORDER BY id LIMIT $2`
	setByIDForm    = `UPDATE %s SET %s = $1 WHERE id = $2`
	valuesForm     = `SELECT DISTINCT %s, %s FROM %s`
	setByValueForm = `UPDATE %s SET %s = $1 WHERE %[2]s = $2 AND %[3]s = $3`
)

// named is a stored value with the target that its row is about.
type named struct{ target, value string }

func scanNamed(scan func(...any) error, n *named) error { return scan(&n.target, &n.value) }

// secretAddresses are the addresses that stand in a database with their secret paths.
type secretAddresses []named

// scrubber returns a stored value without secret paths. It leaves its own results as they are.
type scrubber func(target, value string) string

type column struct {
	name  string
	scrub scrubber
}

// largeTable is walked by its ids. target is the column that names a row's target.
type largeTable struct {
	name, target string
	columns      []column
}

func (s secretAddresses) largeTables() []largeTable {
	return []largeTable{
		{"outbox", "effect_type", []column{{"wire_head", scrubHead}, {"detail", s.scrubText}, {"cause_args", s.scrubArgs}}},
		{"attempts", "target", []column{{"address", outbox.Address}, {"detail", s.scrubText}, {"cause_args", s.scrubArgs}}},
		{"operator_log", "subject", []column{
			{"detail", s.scrubLogLine}, {"act_args", s.scrubArgs}, {"was_detail", s.scrubText}, {"was_cause_args", s.scrubArgs},
		}},
	}
}

func (t largeTable) query() string {
	columns := []string{t.target}
	for _, c := range t.columns {
		columns = append(columns, "coalesce("+c.name+", '')")
	}
	return fmt.Sprintf(sliceForm, strings.Join(columns, ", "), t.name)
}

func (t largeTable) set(c column) string {
	return fmt.Sprintf(setByIDForm, t.name, c.name)
}

// smallColumn has few values. target is an SQL expression.
type smallColumn struct {
	table, target, name string
	scrub               scrubber
}

func (s secretAddresses) smallColumns() []smallColumn {
	const ofShop = "'" + outbox.LedgerRefund + "'" // one rule holds for all of the shop's targets
	return []smallColumn{
		{"targets", "name", "url", outbox.Address},
		{"targets", "name", "proven_url", outbox.Address},
		{"targets", "name", "paused_why", s.scrubText},
		{"targets", "name", "paused_cause_args", s.scrubArgs},
		{"shop_stocks", ofShop, "inventory_url", outbox.Address},
		{"shop_stocks", ofShop, "release_url", outbox.Address},
		{"shop_stocks", ofShop, "refund_url", outbox.Address},
		{"shop_books", ofShop, "record_url", outbox.Address},
		{"epochs", "cause", "addresses", scrubEpoch},
		{"alerts", "cause", "detail", s.scrubText},
	}
}

func (c smallColumn) query() string {
	return fmt.Sprintf(valuesForm, c.target, c.name, c.table)
}

func (c smallColumn) set() string {
	return fmt.Sprintf(setByValueForm, c.table, c.name, c.target)
}

// scrubHead rewrites a frozen letter's two addresses, and keeps its other members as they are.
func scrubHead(target, head string) string {
	var members map[string]json.RawMessage
	var letter outbox.Request
	if err := errors.Join(json.Unmarshal([]byte(head), &members), json.Unmarshal([]byte(head), &letter)); err != nil {
		return head
	}
	switch {
	case outbox.HasSecretPath(target, letter.For):
		members["for"] = asJSON(outbox.Address(target, letter.For))
		if letter.URL != "" {
			members["url"] = asJSON(outbox.EncryptURL(letter.URL, target, letter.For))
		}
	case letter.For == "" && letter.URL != "": // it is thawed, so its next send makes the URL anew
		members["url"] = asJSON("")
	default:
		return head
	}
	return string(asJSON(members))
}

// scrubText hides the secret paths in a sentence, such as a response that repeats its address.
func (s secretAddresses) scrubText(target, text string) string {
	for _, a := range s {
		if a.target == target || mentionsPath(text, a.value) {
			text = outbox.Redact(a.target, a.value, text)
		}
	}
	return text
}

// shortestPath is how long a path must be to be looked for in the texts of other targets.
const shortestPath = 8

// mentionsPath reports whether a text has an address's path, up to its first placeholder.
func mentionsPath(text, address string) bool {
	if !strings.Contains(text, "/") {
		return false
	}
	u, err := url.Parse(address)
	if err != nil {
		return false
	}
	path, _, _ := strings.Cut(u.Path, "{")
	return len(path) >= shortestPath && strings.Contains(text, path)
}

func (s secretAddresses) scrubArgs(target, args string) string {
	return string(outbox.Args(args).Hiding(func(text string) string { return s.scrubText(target, text) }))
}

// scrubLogLine is scrubText, but leaves the lines that have made a target real to scrubRest.
func (s secretAddresses) scrubLogLine(subject, detail string) string {
	if slices.Contains(s, named{subject, detail}) {
		return detail
	}
	return s.scrubText(subject, detail)
}

func scrubEpoch(_, addresses string) string {
	var byTarget map[string]string
	if err := json.Unmarshal([]byte(addresses), &byTarget); err != nil {
		return addresses
	}
	for target, address := range byTarget {
		byTarget[target] = outbox.Address(target, address)
	}
	return string(asJSON(byTarget))
}

func asJSON(value any) []byte {
	text, _ := json.Marshal(value) // texts and valid JSON always can be
	return text
}

package config

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"comanda/schema/effect"
)

// The table [app] names an application that serves its functions by a kit. It expands into one ordinary effect for each.

const appTable = "app"

// ProtocolKeys make an effect speak to a kit. The manual's reference-kits.md explains them.
//
// A signature does not cover the path, so the body names the function and the key. The outcome stands in a header, so the body
// is the function's value alone, and no proxy or framework responds with one by chance.
func ProtocolKeys(name string) map[string]any {
	return map[string]any{
		"method":  "POST",
		"encode":  "json",
		"headers": map[string]any{"Content-Type": effect.KitType},
		"send":    fmt.Sprintf(`{ action: "call", function: %q, key: $key, aggregate_id: $aggregate_id, payload: $payload }`, name),
		"lookup":  fmt.Sprintf(`{ action: "lookup", function: %q, key: $key }`, name),
		"test":    `{ action: "list" }`,

		"accept": "json", // so a 200 or a 400 in plain text decides nothing
		"answer": `{ is: (.headers["comanda-outcome"] // "unknown"), says: (if .status >= 300 then .body.error? // "" elif .headers["comanda-outcome"] then "" else "this is no response of the kit: check the route" end) }`,
		// A lookup leaves a fence, so its "absent" needs no control query.
		"found":         `.headers["comanda-outcome"] as $is | { is: (if $is == "absent" then "unchanged" else $is end), says: (if $is == "rejected" then .body.error else "" end) }`,
		"lookup-result": ".body",

		"key-ttl":            "8760h",
		"remembers-refusals": true,
		"lookup-grace":       leastGrace.String(),
	}
}

// A signature's time is in whole seconds. After leastGrace, a fence's second is later than that of each earlier send.
const leastGrace = 2 * time.Second

// appConcurrency is lower than that of other effects, since each call takes a connection to the application's database.
const appConcurrency = int64(16)

// keysForApp are those that an application's effects take from [effect-defaults]. The others describe other services.
var keysForApp = strings.Fields(`timeout rate concurrency retry-base retry-max retry-budget keep ordered insecure-http`)

// application is the table [app].
type application struct {
	effects []string
	keys    map[string]any // for each of them
}

// app reads the table [app], which may be nil.
func (d *decoder) app(value any, flags []Flag, f *File) (app application) {
	if value == nil {
		return app
	}
	line := func(keys ...string) int { return d.keyLines.line(at(appTable, keys...)) }
	table, isTable := value.(map[string]any)
	if !isTable {
		d.problems.add(line(), "write one table [app], with your application's url, secret-env and effects")
		return app
	}
	app.keys = maps.Clone(table)
	if database, isGiven := table["db"]; isGiven { // app.db is app-db
		d.settings(at(appTable, "db"), "app-db", database, flags, f.Settings)
		delete(app.keys, "db")
	}
	if len(app.keys) == 0 {
		return app
	}

	names, _ := table["effects"].([]any)
	delete(app.keys, "effects")
	if len(names) == 0 {
		d.problems.add(line("effects"), `[app] needs the names of its functions: write effects = ["stock.reserve", "stock.free"]`)
	}
	for _, entry := range names {
		name, isText := entry.(string)
		switch {
		case !isText:
			d.problems.add(line("effects"), "[app]: write each name in effects in quotes")
		case slices.Contains(app.effects, name):
			d.problems.add(line("effects"), "[app]: effects has %.64q twice", name)
		default:
			app.effects = append(app.effects, name)
		}
	}
	if !isSet(table["url"]) && !isSet(table["url-env"]) {
		d.problems.add(line(), `[app] needs the address of the kit's route: write url = "http://127.0.0.1:3000/comanda", or url-env`)
	}
	if !isSet(table["secret-env"]) && !isSet(table["secret-file"]) {
		d.problems.add(line(), `[app] needs a secret, or anybody could call its functions: write secret-env = "COMANDA_APP_SECRET", or secret-file`)
	}
	return app
}

// withTables gives each of the application's effects one table. One that has only headers was taken for a part of a name.
func (app application) withTables(tables []EffectTable) []EffectTable {
	for _, name := range app.effects {
		if slices.ContainsFunc(tables, func(t EffectTable) bool { return t.Name() == name }) {
			continue
		}
		own := map[string]any{}
		tables = slices.DeleteFunc(tables, func(t EffectTable) bool {
			if t.OwnerName() == name {
				own[t.Path[len(t.Path)-1]] = t.Value
			}
			return t.OwnerName() == name
		})
		tables = append(tables, EffectTable{Path: []string{name}, Value: own})
	}
	return tables
}

// checkOverrides refuses an accept that would count a catch-all page as done, and a grace that would let a late request pass a fence.
func (d *decoder) checkOverrides(path, name string, table map[string]any) {
	if table["accept"] != "json" {
		d.problems.add(d.keyLines.line(at(path, "accept")), "%s: only the kit's responses count for an effect of [app]: leave accept out", name)
	}
	grace, err := time.ParseDuration(fmt.Sprint(table["lookup-grace"]))
	if err != nil { // the check of the flag reports it
		return
	}
	if grace < leastGrace {
		d.problems.add(d.keyLines.line(at(path, "lookup-grace")), "%s: an effect of [app] needs a lookup-grace of at least %s", name, leastGrace)
	}
}

// expansion returns the keys that one of the application's effects gets beside those of its own table. Headers are joined.
func (app application) expansion(name string, own map[string]any) map[string]any {
	keys := ProtocolKeys(name)
	headers := keys["headers"].(map[string]any)
	maps.Copy(keys, app.keys)
	for _, table := range []map[string]any{keys, own} {
		if more, isTable := table["headers"].(map[string]any); isTable {
			maps.Copy(headers, more)
			table["headers"] = headers
		}
	}
	for key := range own {
		delete(keys, key)
	}
	for _, pair := range append(alternatives, [2]string{"url", "url-env"}) {
		if isSet(own[pair[0]]) || isSet(own[pair[1]]) {
			delete(keys, pair[0])
			delete(keys, pair[1])
		}
	}
	return keys
}

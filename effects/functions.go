package effects

import (
	"context"
	"encoding/json"
	"fmt"

	"comanda/schema/effect"
)

// isKit reports whether the target is an application's kit.
func (t *Target) isKit() bool {
	dialect, canTell := t.conf.Dialect.(interface{ IsKit() bool })
	return canTell && dialect.IsKit()
}

// Functions asks an application's route for the names of its functions.
func (t *Target) Functions(ctx context.Context) ([]string, error) {
	q, err := t.conf.Dialect.Trial()
	if err != nil {
		return nil, err
	}
	x := t.exchange(ctx, t.lookups, q)
	if x.answer == nil {
		return nil, fmt.Errorf("%s can't be reached (%s): start the application, or check its url", host(q.URL), t.redact(plain(x.err)))
	}
	a := x.answer
	var names []string
	isList := a.ok() && a.header.Get(effect.OutcomeHeader) == "listed" && json.Unmarshal(a.object["functions"], &names) == nil
	if isList {
		return names, nil
	}
	if says := a.text("error"); says != "" {
		return nil, fmt.Errorf("%s has responded with %s: %s", host(q.URL), a.statusLine(), t.redact(clean(a.conceal(says), 300)))
	}
	return nil, fmt.Errorf("%s has responded with %s, and not as the kit does: check that url is the kit's route", host(q.URL), a.statusLine())
}

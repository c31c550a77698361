// Package noticelog stores the vendors' notices about their APIs in the operator log, where the doctor finds them.
package noticelog

import (
	"context"
	"fmt"
	"strings"
	"time"

	"comanda/handlers/shop/apiversion"
	"comanda/store"
	"comanda/store/outbox"
)

func codeOf(kind string) outbox.ActionCode { return outbox.ActionCode("api." + kind) }

// Saver returns the function that adds a notice to the log of db.
func Saver(db *store.DB) func(context.Context, apiversion.Notice) error {
	return func(ctx context.Context, n apiversion.Notice) error {
		line := outbox.OperatorAction{
			Who:     "comanda",
			Code:    codeOf(n.Kind),
			Action:  strings.Join(strings.Fields("api version "+n.Version+" "+n.Kind), " "), // the version may be ""
			Subject: n.Of,
			Detail:  n.Sentence,
			Args:    outbox.Says("api_notice", "version", n.Version, "kind", n.Kind, "named", n.Named),
		}
		return db.Update(ctx, func(tx *outbox.Tx) error { return tx.LogAct(line) })
	}
}

// Reader returns the function that reads notices in tx.
func Reader(tx *outbox.Tx) apiversion.ReadNotices {
	return func(of, kind string) ([]apiversion.Notice, error) {
		lines, err := tx.ActsOf(of, codeOf(kind))
		if err != nil {
			return nil, fmt.Errorf("read the notices about %s: %w", of, err)
		}
		var notices []apiversion.Notice
		for _, line := range lines {
			notices = append(notices, apiversion.Notice{
				Of:       of,
				Version:  line.Args.Get("version"),
				Kind:     kind,
				Named:    line.Args.Get("named"),
				Sentence: line.Detail,
				At:       time.UnixMilli(line.At),
			})
		}
		return notices, nil
	}
}

package shop

import "comanda/store/internal/engine"

// SecondTexts are PostgreSQL's texts where those on this package's tables do not serve it.
var SecondTexts = engine.SecondTexts{
	`CAST(body AS TEXT)`, `as_text(body)`, // the cast would give hex digits
	`CAST(answer AS TEXT)`, `as_text(answer)`,
	`body = X''`, `body = ''`,
	formerID, `coalesce(` + formerID + `, nextval('outbox_id_seq'))`,
}

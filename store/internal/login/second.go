package login

import "comanda/store/internal/engine"

// SecondTexts are PostgreSQL's texts where this package's do not serve it.
var SecondTexts = engine.SecondTexts{
	sqlKnowsAccounts, `SELECT to_regclass('accounts') IS NOT NULL AND to_regclass('schema_steps') IS NOT NULL`,
}

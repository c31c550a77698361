package appdb

import (
	"errors"

	"comanda/store/db"
)

var errStoredURL = errors.New("an earlier release took a URL for the file's path: " +
	"run `comanda app-db detach`, and change the password in that URL, which its log has shown")

// RefuseURL returns ErrRefused if the path of an application's file is really a URL. The error has no part of it.
func RefuseURL(path string) error {
	if db.HideURL(path) != db.HiddenURL {
		return nil
	}
	return db.Refuse("--app-db takes the path of a SQLite file, not a URL: give a PostgreSQL database as --db to `comanda serve`, " +
		"or as --app-db to `comanda dev`, and with MySQL or another database add tickets through the API, as `comanda help reference-app-db` explains")
}

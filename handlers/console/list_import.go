package console

import (
	"net/http"

	"comanda/handlers/internal/listimport"
)

// listView is what the page of any import shows.
type listView[P listimport.Plan] struct {
	File          *upload // nil before one was sent
	Plan          P
	Faults, Notes clipped[string]
	Stale         bool // the shop's data have changed since the preview
	Asks          bool // the form of choices is open
}

// importList previews an uploaded list. If the form has the digest of that preview, it makes the changes.
func importList[P listimport.Plan](v *visit, file *upload, list listimport.List[P]) (listView[P], error) {
	shown := file.Fields.Get("shown")
	request := listimport.Request{Write: shown != "", Shown: shown, Who: v.who()}
	plan, err := listimport.Run(v.Request().Context(), v.console.opt.DB, list, request)
	if err != nil {
		return listView[P]{}, err
	}
	summary := plan.Summary()
	stale := request.Write && !summary.Applied
	return listView[P]{File: file, Plan: plan, Faults: v.lang.remarks(summary.Faults), Notes: v.lang.remarks(summary.Notes), Stale: stale}, nil
}

// status is that of a page whose plan was not written.
func (l listView[P]) status() int {
	switch {
	case l.Faults.Count() > 0:
		return http.StatusUnprocessableEntity
	case l.Stale:
		return http.StatusConflict
	}
	return http.StatusOK
}

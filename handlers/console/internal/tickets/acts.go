package tickets

import (
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"comanda/handlers/acts"
	"comanda/handlers/acts/ticketact"
	"comanda/handlers/console/internal/page"
	"comanda/schema/book"
	"comanda/store/db"
	"comanda/store/operator"
)

// SendAgain is the value of the checkbox that allows sending a ticket with an unknown outcome.
const SendAgain = "send again"

// askedAct is an act over tickets, as a link or a form asks for it.
type askedAct struct {
	Kind ticketact.Action
	IDs  []int64
	Back string // where the visitor came from
	Next string // the confirmation of further matches, or ""

	ByFilter, IgnoreLaterRuns bool   // as in acts.Action
	IncludeHref               string // the same confirmation with IgnoreLaterRuns, or ""

	Seen      map[int64]string // each ticket's version when it was shown
	Reason    string
	Reference string
	Way       string // of a refund that was paid by hand
	Happened  string // "yes", "no", "retry" for no with a retry, or "" for not said
	SendAgain bool
	ResendID  string // the same for each submission of one form, so that it sends once
}

// act is POST /rail/act: it carries out the confirmed act and leads back.
func (c *Pages) act(v *page.Visit) error {
	f, err := v.Form()
	if err != nil {
		return err
	}
	a, err := readAct(f)
	if err != nil {
		return err
	}
	if a.IDs, err = readIDs(f); err != nil {
		return err
	}
	a.readAnswers(f)
	if strings.TrimSpace(a.Reason) == "" {
		return askToConfirm(v, http.StatusUnprocessableEntity, a, "confirm.needs_reason")
	}
	if a.Kind.AsksIfHappened() && !slices.Contains([]string{"yes", "no", "retry"}, a.Happened) {
		return askToConfirm(v, http.StatusUnprocessableEntity, a, "confirm.needs_happened")
	}
	r, err := a.act(v).Carry(v.Request().Context(), c.DB)
	if errors.Is(err, db.ErrBusy) {
		return askToConfirm(v, http.StatusServiceUnavailable, a, page.TroubleOf(err))
	}
	if err != nil {
		return page.ActRefusal(err)
	}
	if len(r.Tickets) == 1 && a.Kind.AddsCopy() {
		a.Back = ticketPath(r.Tickets[0].ResentAs)
	}
	return v.Tell(a.Back, a.result(v, r))
}

func (a *askedAct) act(v *page.Visit) acts.Action {
	return acts.Action{IDs: a.IDs, Seen: a.Seen, ByFilter: a.ByFilter, LedgerTypes: v.Site.LedgerTypes, TicketAction: operator.TicketAction{
		Do:        a.Kind.Name,
		Reason:    a.Reason,
		Way:       book.Way(a.Way),
		Reference: a.Reference,
		SendAgain: a.SendAgain,
		Happened:  a.Happened == "yes",
		ThenRetry: a.Happened == "retry",
		Who:       v.Who(),
		ResendID:  a.ResendID,

		IgnoreLaterRuns: a.IgnoreLaterRuns,
	}}
}

// readAct reads which act is meant.
func readAct(f url.Values) (*askedAct, error) {
	kind, found := ticketact.Find(f.Get("do"))
	if !found {
		return nil, page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
	}
	a := &askedAct{Kind: kind, Back: page.OwnPath(f.Get("back"))}
	a.ByFilter = f.Has("all") || f.Has("cause") || f.Has("by_filter") // the last is the confirmed form's, which names its tickets
	a.IgnoreLaterRuns = f.Get("ignore_later_runs") == "1"
	if a.Back == "/" {
		a.Back = "/rail"
	}
	return a, nil
}

// readAnswers is only for a form that was posted, so that no link can fill a person's answers in.
func (a *askedAct) readAnswers(f url.Values) {
	a.Seen = readSeen(f, a.IDs)
	a.Next = page.NextOf(f)
	a.Happened = f.Get("happened")
	a.SendAgain = f.Get("confirm") == SendAgain
	a.Reason = f.Get("reason")
	a.Reference = f.Get("reference")
	a.ResendID = f.Get("resend")
	if a.Happened == "yes" {
		a.Way = f.Get("way")
	}
}

// readSeen reads each ticket's id and version, as "5 dead.3.120". A ticket without a version is left alone.
func readSeen(f url.Values, ids []int64) map[int64]string {
	seen := make(map[int64]string, len(ids))
	for _, id := range ids {
		seen[id] = "not shown"
	}
	for _, given := range f["seen"] {
		id, version, _ := strings.Cut(given, " ")
		if n, err := strconv.ParseInt(id, 10, 64); err == nil && version != "" {
			seen[n] = version
		}
	}
	return seen
}

func readIDs(f url.Values) (ids []int64, err error) {
	for _, given := range strings.Split(strings.Join(f["id"], ","), ",") {
		if given == "" {
			continue
		}
		id, err := strconv.ParseInt(given, 10, 64)
		if err != nil {
			return nil, page.Refusal{Status: http.StatusBadRequest, Word: "error.form"}
		}
		ids = append(ids, id)
	}
	switch {
	case len(ids) == 0:
		return nil, page.Refusal{Status: http.StatusUnprocessableEntity, Word: "error.none_chosen"}
	case len(ids) > acts.MostAtOnce:
		return nil, page.Refusal{Status: http.StatusUnprocessableEntity, Word: "error.too_many"}
	}
	return ids, nil
}

package api

import (
	"bufio"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/labstack/echo/v4"

	"comanda/handlers/acts/runview"
	"comanda/handlers/server/httpjson"
	"comanda/handlers/server/problem"
	"comanda/handlers/text/strictjson"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// listRuns is GET /api/runs, newest first.
func (s *Service) listRuns(c echo.Context) error {
	var filter runview.Filter
	texts := filter.Texts()
	l, err := readList(c, append(slices.Sorted(maps.Keys(texts)), "waiting", "key", "results", "wait")...)
	if err != nil {
		return err
	}
	if l.values.Has("key") {
		return s.findRun(c, l.values)
	}
	if _, err := wantsResults(l.values); err != nil {
		return err
	}
	if l.values.Has("wait") {
		return problem.BadRequest("wait needs key, the run to wait for")
	}
	for name, field := range texts {
		*field = runview.FilterValue(l.values.Get(name))
	}
	waiting := l.values.Get("waiting")
	filter.Waiting = waiting == "1" || waiting == "true"
	if l.values.Has("waiting") && !filter.Waiting {
		return problem.BadRequest("waiting must be 1, for the runs that need attention; without it all are listed")
	}
	f, err := filter.ForStore(s.DB.Now().UTC())
	if err != nil {
		return actProblem(err)
	}
	f.Before, err = l.before("runs")
	if err != nil {
		return err
	}
	p, err := readPage(c.Request().Context(), s.DB, l, "runs", func(r runview.Listed) string { return number(r.ID) },
		func(tx *outbox.Tx, limit int) ([]runview.Listed, error) {
			f.Limit = limit
			return runview.ListWithin(tx, limitsOf(c), f)
		})
	return ok(c, p, err)
}

// isText is false for a value that no row has, and that PostgreSQL can't look for.
func isText(value string) bool { return utf8.ValidString(value) && !strings.ContainsRune(value, 0) }

// runByKey is the page of GET /api/runs?key=. It has the whole run, so that a caller polls with one request.
type runByKey struct {
	page[runview.Run]
	NotStarted *runview.Pending  `json:"not_started,omitempty"`
	Pruned     *outbox.PrunedKey `json:"pruned,omitempty"`
	Detail     string            `json:"detail,omitempty"` // why there is no item

	HasStepResult bool `json:"has_step_result,omitempty"` // a caller can go on with the result of the step that it has named
}

func (s *Service) findRun(c echo.Context, values url.Values) error {
	key := values.Get("key")
	if key == "" || !isText(key) {
		return problem.BadRequest("key must be text in UTF-8, and not empty")
	}
	for name := range values {
		if !slices.Contains([]string{"key", "limit", "results", "step", "wait"}, name) {
			return problem.BadRequest("key names one run, and takes no other filter and no cursor")
		}
	}
	q, err := readRunQuery(values)
	if err != nil {
		return err
	}
	if q.wait > 0 {
		if err := s.checkKeyLimits(c, key); err != nil { // or the time of the refusal would tell of the run
			return err
		}
	}
	if _, err := s.awaitRun(c, runs.AwaitedStep{Key: key, Step: q.step}, q.wait); err != nil {
		return err
	}
	return s.writeRunByKey(c, key, q)
}

// writeRunByKey follows the wait, so it can check the step of a run whose start ticket came during that.
func (s *Service) writeRunByKey(c echo.Context, key string, q runQuery) error {
	found, err := s.readRun(c, q.step, func(tx *outbox.Tx) (runview.Found, error) { return runview.FindByKey(tx, key) })
	if err != nil {
		return err
	}
	return s.writeFound(c, found, q)
}

func (s *Service) writeFound(c echo.Context, found runview.Found, q runQuery) error {
	p := runByKey{NotStarted: found.Pending, Pruned: found.Pruned, Detail: found.Why}
	p.Items = []runview.Run{}
	if found.Run == nil {
		return ok(c, p, nil)
	}
	p.HasStepResult = q.step != "" && found.Run.HasGoodResult(q.step)
	if !q.withResults {
		found.Run.DropResults()
	}
	p.Items = append(p.Items, *found.Run)
	return s.streamRun(c, found.Run, p)
}

// streamRun responds with a document that contains the run.
func (s *Service) streamRun(c echo.Context, run *runview.Run, document any) error {
	text, err := strictjson.Encode(document)
	if err != nil {
		return err
	}
	text = append(text, '\n')
	c.Response().Header().Set(echo.HeaderContentType, "application/json")
	out := bufio.NewWriterSize(c.Response(), run.BufferFor(text)) // so that an early error still gets its status
	err = run.Expand(c.Request().Context(), s.DB, out, text, nil)
	if err == nil {
		return out.Flush()
	}
	if c.Response().Committed {
		panic(http.ErrAbortHandler) // the caller must not take a part for the whole
	}
	c.Response().Header().Del(echo.HeaderContentType) // a problem has its own, and echo replaces none
	return err
}

// getRun is GET /api/runs/{id}. It responds with 202 while the ticket with that id has not started its run.
func (s *Service) getRun(c echo.Context) error {
	id, err := runID(c)
	if err != nil {
		return err
	}
	q, err := readRunQuery(c.QueryParams())
	if err != nil {
		return err
	}
	if err := s.awaitRunByID(c, id, q); err != nil {
		return err
	}
	return s.writeRun(c, id, func(run *runview.Run) {
		if !q.withResults {
			run.DropResults()
		}
	})
}

func runID(c echo.Context) (int64, error) {
	id, err := strconv.ParseInt(pathID(c), 10, 64)
	if err != nil {
		return 0, problem.NotFound("a run's id is a whole number; GET /api/runs?key= finds a run by its key")
	}
	return id, nil
}

func (s *Service) writeRun(c echo.Context, id int64, adjust func(*runview.Run)) error {
	found, err := s.readRun(c, "", func(tx *outbox.Tx) (runview.Found, error) { return runview.Find(tx, id) })
	switch {
	case err != nil:
		return err
	case found.Run != nil:
		adjust(found.Run)
		return s.streamRun(c, found.Run, found.Run)
	case found.Pending != nil:
		return httpjson.Write(c, http.StatusAccepted, found.Pending)
	}
	return problem.NotFound(found.Why)
}

// cancelRun is POST /api/runs/{id}/cancel.
func (s *Service) cancelRun(c echo.Context) error {
	act := runs.RunAction{Do: runs.RunCancel}
	into := map[string]any{"done_steps": &act.DoneSteps, "not_sent": &act.NotSent}
	if _, err := s.readFields(c, slices.Sorted(maps.Keys(into)), into); err != nil {
		return err
	}
	return s.carryOnRun(c, act)
}

// actOnRun is POST /api/runs/{id}/continue|dismiss|end|refresh.
func (s *Service) actOnRun(do string) echo.HandlerFunc {
	return func(c echo.Context) error {
		what, into := runs.RunAction{Do: do}, map[string]any{}
		if do == runs.RunRefresh {
			into["despite_error"] = &what.DespiteError
		}
		if _, err := s.readFields(c, slices.Collect(maps.Keys(into)), into); err != nil {
			return err
		}
		return s.carryOnRun(c, what)
	}
}

// supplyResult is POST /api/runs/{id}/supply.
func (s *Service) supplyResult(c echo.Context) error {
	body, err := httpjson.Read(c.Request())
	if err != nil {
		return err
	}
	fields, err := readObject(body, "step", "item", "result")
	if err != nil {
		return err
	}
	var asked struct {
		Step   string
		Item   int
		Result json.RawMessage // null is a result too
	}
	wrong := problem.BadRequest(`give "step", its "result" as a JSON value, and for a step with each the index of the "item"; no other field and no query`)
	if err := json.Unmarshal(body, &asked); err != nil {
		return wrong
	}
	delete(fields, "step")
	delete(fields, "result")
	if fields["item"] != nil { // a null stays, and is refused
		delete(fields, "item")
	}
	isComplete := asked.Step != "" && isText(asked.Step) && asked.Item >= 0 && asked.Result != nil
	if !isComplete || len(fields) > 0 || c.QueryString() != "" {
		return wrong
	}
	return s.carryOnRun(c, runs.RunAction{Do: runs.RunSupply, Step: asked.Step, Item: asked.Item, Result: string(asked.Result)})
}

// carryOnRun acts on the run of the path, and responds with the run as it stands then, or with 409.
func (s *Service) carryOnRun(c echo.Context, what runs.RunAction) error {
	id, err := runID(c)
	if err != nil {
		return err
	}
	what.Who = who(c)
	r, err := runview.Action{RunAction: what, IDs: []int64{id}, Limits: limitsOf(c)}.Carry(c.Request().Context(), s.DB)
	if err != nil {
		return actProblem(asRefusal(c, err))
	}
	if len(r.PastPivot) > 0 {
		return refusalProblem(r.PastPivot[0].State, "the run is past its pivot, so it finishes: only an operator can end it")
	}
	if len(r.Refused) > 0 && r.Refused[0].WouldStop() {
		return refusalProblem(r.Refused[0].State, r.Refused[0].Why+`; to refresh it all the same, give {"despite_error": true}`)
	}
	if len(r.Refused) > 0 {
		return refusalProblem(r.Refused[0].State, r.Refused[0].Why)
	}
	return s.writeRun(c, id, func(run *runview.Run) {
		if what.Do == runs.RunCancel { // a relay may have withdrawn the steps already
			run.Compensation = r.Compensation
		}
	})
}

// filterFields are the members of a body that choose runs, for readFields.
func filterFields(f *runview.Filter) map[string]any {
	fields := map[string]any{"waiting": &f.Waiting}
	for name, text := range f.Texts() {
		fields[name] = text
	}
	fields["status"] = (*json.Number)(&f.Status)
	return fields
}

// actOnManyRuns is POST /api/runs/cancel|continue|dismiss|refresh. The body must name the runs, so that a path which lacks its id
// does not act on all.
func (s *Service) actOnManyRuns(do string) echo.HandlerFunc {
	return func(c echo.Context) error {
		a := runview.Action{RunAction: runs.RunAction{Do: do, Who: who(c)}}
		into := map[string]any{"restored": &a.Restored, "preview": new(bool), "previewed": &a.Previewed}
		if do == runs.RunContinue {
			into["branched"], into["workflow"] = &a.Branched, (*runview.FilterValue)(&a.OfWorkflow)
		} else {
			maps.Copy(into, filterFields(&a.Filter))
		}
		if do == runs.RunRefresh {
			into["ignore_later_runs"] = &a.IgnoreLaterRuns
		}
		if do == runs.RunDismiss {
			delete(into, "restored")
		}
		preview, err := s.readFields(c, slices.Sorted(maps.Keys(into)), into)
		if err != nil {
			return err
		}
		if do == runs.RunDismiss && !a.Filter.IsSet() {
			return problem.BadRequest(`give a filter such as {"waiting": true}; one run is POST /api/runs/{id}/dismiss`)
		}
		if a.OfWorkflow != "" && !a.Branched {
			return problem.BadRequest(`"workflow" belongs to "branched": true`)
		}
		if a.Restored == a.Filter.IsSet() {
			return problem.BadRequest(`give {"restored": true} for all runs that wait after a restore, or else for cancel and refresh a filter such as ` +
				`{"workflow": "checkout"}; one run is POST /api/runs/{id}/` + do)
		}
		if a.Filter.IsSet() && !preview && a.Previewed == "" {
			return problem.BadRequest(`an act on all runs that match needs the mark of its preview, as "previewed": preview it first`)
		}
		carry := a.Carry
		if preview {
			carry = a.Preview
		}
		r, err := carry(c.Request().Context(), s.DB)
		if errors.Is(err, runview.ErrNotAsPreviewed) {
			return refusalProblem("changed", err.Error())
		}
		return ok(c, r, actProblem(err))
	}
}

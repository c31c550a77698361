package api

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/labstack/echo/v4"

	"comanda/handlers/access"
	"comanda/handlers/acts/runview"
	"comanda/handlers/server/problem"
	"comanda/store"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// longestWait cuts a longer wait.
const longestWait = time.Minute

// runQuery is what a caller asks about one run.
type runQuery struct {
	wait        time.Duration // 0 responds at once
	step        string        // whose end ends the wait too
	withResults bool
}

func readRunQuery(values url.Values) (q runQuery, err error) {
	if q.withResults, err = wantsResults(values); err != nil {
		return q, err
	}
	q.step = values.Get("step")
	if values.Has("step") && !values.Has("wait") {
		return q, problem.BadRequest("step names the step to wait for: add a time such as wait=30s")
	}
	if values.Has("step") && (q.step == "" || !isText(q.step)) {
		return q, problem.BadRequest("step must be the name of a step")
	}
	if !values.Has("wait") {
		return q, nil
	}
	wait, err := time.ParseDuration(values.Get("wait"))
	if err != nil || wait < 0 {
		return q, problem.BadRequest("wait must be a time such as 30s")
	}
	q.wait = min(wait, longestWait)
	return q, nil
}

// wantsResults is false for results=false, by which a caller polls a run's state.
func wantsResults(values url.Values) (bool, error) {
	switch values.Get("results") {
	case "", "true", "1":
		return true, nil
	case "false", "0":
		return false, nil
	}
	return false, problem.BadRequest("results must be true or false")
}

// startRun is POST /api/runs. It adds a start ticket as POST /api/tickets does, and responds as GET /api/runs?key= does.
func (s *Service) startRun(c echo.Context) error {
	values, err := readQuery(c, "wait", "step", "results")
	if err != nil {
		return err
	}
	q, err := readRunQuery(values)
	if err != nil {
		return err
	}
	key, isNew, err := s.addStart(c, q.step)
	if err != nil {
		return err
	}
	_ = c.Request().Body.Close() // it was read whole, and its room is free for others during the wait

	completed, err := s.awaitRun(c, runs.AwaitedStep{Key: key, Step: q.step}, q.wait)
	if refusal, isRefused := errors.AsType[*access.Refusal](err); isRefused {
		return &problem.Problem{Status: refusal.Status, Name: refusal.Name,
			Detail: "the start was accepted, and the caller's access ended during the wait: " + refusal.Detail}
	}
	// The run is on disk, and a 503 would say otherwise. So with too many waiters, the caller gets the run as it stands.
	if err != nil && !errors.Is(err, errTooManyWaiters) {
		return err
	}
	if completed != nil && isNew { // a login may read the runs that it may start
		return s.writeFound(c, runview.Completed(*completed), q)
	}
	return s.writeRunByKey(c, key, runQuery{withResults: q.withResults})
}

// addStart reads and adds a start ticket. It returns only the key, so that a waiting caller holds no payload.
func (s *Service) addStart(c echo.Context, step string) (key string, isNew bool, err error) {
	start, err := s.readTicket(c)
	if err != nil {
		return "", false, err
	}
	if !limitsOf(c).AllowsTicket(start.EffectType) { // before the check, which would tell of the workflow
		return "", false, asRefusal(c, runview.ErrOverLimits)
	}
	if strings.ContainsRune(start.EffectType+start.Key, 0) { // PostgreSQL can't look for it
		return "", false, problem.BadRequest("effect_type and idempotency_key must not contain the character NUL")
	}
	if step != "" || !store.RunnerOf(s.DB).Starts(start.EffectType) {
		err = s.DB.View(c.Request().Context(), func(tx *outbox.Tx) error { return runview.CheckStart(tx, start, step) })
		if err != nil {
			return "", false, nameProblem(err)
		}
	}
	_, isNew, err = s.addTicket(c, start, false)
	return start.Key, isNew, err
}

var errTooManyWaiters = problem.NotNow("busy", 1, "too many callers wait for runs", nil)

// awaitRun holds a request until its run has ended or needs an operator, or until its step has ended, if it names one. completed is
// as of store.RunWaiters.Await. A caller whose token or session ends meanwhile gets an *access.Refusal.
func (s *Service) awaitRun(c echo.Context, awaited runs.AwaitedStep, wait time.Duration) (completed *runs.RunStory, err error) {
	if wait == 0 {
		return nil, nil
	}
	conn := http.NewResponseController(c.Response())
	respondBy := time.Now().Add(wait + time.Minute)
	_ = conn.SetReadDeadline(respondBy) // a server without deadlines has none to move
	_ = conn.SetWriteDeadline(respondBy)

	var waitErr error
	err = access.WhileWelcome(c, func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, wait)
		defer cancel()
		completed, waitErr = s.Waiters.Await(ctx, s.DB, awaited)
	})
	if err != nil {
		return nil, err
	}
	if waitErr != nil {
		return nil, errTooManyWaiters
	}
	return completed, nil
}

// awaitRunByID does not wait for an id that is no run's, or for a run that the visitor may not read.
func (s *Service) awaitRunByID(c echo.Context, id int64, q runQuery) error {
	if q.wait == 0 && q.step == "" {
		return nil
	}
	found, err := s.readRun(c, q.step, func(tx *outbox.Tx) (runview.Found, error) { return runview.Find(tx, id) })
	if err != nil || found.Key() == "" {
		return err
	}
	_, err = s.awaitRun(c, runs.AwaitedStep{Key: found.Key(), Step: q.step, RunID: id}, q.wait)
	return err
}

// readRun refuses a run that the visitor may not read, and one that lacks the step.
func (s *Service) readRun(c echo.Context, step string, find func(*outbox.Tx) (runview.Found, error)) (found runview.Found, err error) {
	askedAt := time.Now()
	err = s.DB.View(c.Request().Context(), func(tx *outbox.Tx) (err error) {
		if time.Since(askedAt) > time.Second && s.Waiters.IsClosed() { // a thousand reads may outlast the grace period
			return problem.NotNow("busy", 1, "comanda is stopping: ask again", nil)
		}
		if found, err = find(tx); err != nil {
			return err
		}
		if found, err = found.Within(tx, limitsOf(c)); err != nil {
			return asRefusal(c, err)
		}
		return nameProblem(found.CheckStep(tx, step))
	})
	return found, err
}

// nameProblem turns an unknown workflow or step into a 400, and returns any other error as it is.
func nameProblem(err error) error {
	if errors.Is(err, runview.ErrNoWorkflow) || errors.Is(err, runview.ErrNoStep) {
		return problem.BadRequest(err.Error())
	}
	return err
}

//go:build integration

package simulation

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"
)

// flow is a workflow. The settings and the judge both follow from it.
type flow struct {
	name  string
	steps []*flowStep
}

type flowStep struct {
	name           string
	after          []*flowStep
	forEachItem    bool
	needsCoupon    bool
	needsCarrier   bool
	optional       bool
	isPivot        bool
	awaitsSignal   bool
	atLeastOnce    bool
	hasUndo        bool
	delay          time.Duration
	keyTTL         time.Duration // 0 is a day
	refusedPercent int
}

// width is the number of a step's tickets in this run.
func (r *flowRun) width(s *flowStep) int {
	switch {
	case s.needsCoupon && !r.hasCoupon, s.needsCarrier && !r.hasCarrier:
		return 0
	case s.forEachItem:
		return r.items
	}
	return 1
}

func (f *flow) hasUndo() bool {
	return slices.ContainsFunc(f.steps, func(s *flowStep) bool { return s.hasUndo })
}

func (s *flowStep) dependsOn(other *flowStep) bool {
	return slices.ContainsFunc(s.after, func(parent *flowStep) bool { return parent == other || parent.dependsOn(other) })
}

// mayBeAbandoned reports whether a rollback goes on without learning the step's outcome.
func (s *flowStep) mayBeAbandoned() bool { return s.optional && s.atLeastOnce && !s.hasUndo }

// openWorkflows has a checkout that is rolled back, a sign-up that is not, a dispatch with a pivot, a booking that
// lacks one, an onboarding that sleeps through restores, and a prepaid order. Each step has its own service.
func (w *walk) openWorkflows() {
	defer w.turn("workflows")()
	reserve := &flowStep{name: "reserve", forEachItem: true, hasUndo: true, refusedPercent: 5}
	coupon := &flowStep{name: "coupon", needsCoupon: true, optional: true, hasUndo: true, refusedPercent: 20}
	charge := &flowStep{name: "charge", after: []*flowStep{reserve, coupon}, hasUndo: true, refusedPercent: 15}
	ship := &flowStep{name: "ship", after: []*flowStep{charge}, hasUndo: true, delay: 20 * time.Second, refusedPercent: 20}
	mail := &flowStep{name: "mail", after: []*flowStep{charge}, optional: true, refusedPercent: 10}

	account := &flowStep{name: "account", refusedPercent: 10}
	welcome := &flowStep{name: "welcome", after: []*flowStep{account}, delay: 10 * time.Second, refusedPercent: 10}
	profile := &flowStep{name: "profile", after: []*flowStep{account}, refusedPercent: 20}

	pay := &flowStep{name: "pay", hasUndo: true, refusedPercent: 10}
	notify := &flowStep{name: "notify", after: []*flowStep{pay}, optional: true, atLeastOnce: true, refusedPercent: 10}
	parcel := &flowStep{name: "parcel", after: []*flowStep{pay}, isPivot: true, forEachItem: true, needsCarrier: true, delay: 5 * time.Second, refusedPercent: 30}
	invoice := &flowStep{name: "invoice", after: []*flowStep{parcel}, refusedPercent: 25}

	seat := &flowStep{name: "seat", hasUndo: true, refusedPercent: 10}
	issue := &flowStep{name: "issue", after: []*flowStep{seat}, refusedPercent: 20}
	remind := &flowStep{name: "remind", after: []*flowStep{issue}, delay: 3 * time.Second, refusedPercent: 30}

	tip := &flowStep{name: "tip", delay: onboardingDelay}
	survey := &flowStep{name: "survey", after: []*flowStep{tip}, keyTTL: onboardingDelay} // too short for a repeat after a restore

	hold := &flowStep{name: "hold", hasUndo: true, refusedPercent: 10}
	paid := &flowStep{name: "paid", after: []*flowStep{hold}, awaitsSignal: true, hasUndo: true}
	deliver := &flowStep{name: "deliver", after: []*flowStep{paid}, isPivot: true, refusedPercent: 15}

	w.flows = &workflows{byKey: map[string]*flowRun{}, flows: []*flow{
		{"checkout", []*flowStep{reserve, coupon, charge, ship, mail}},
		{"signup", []*flowStep{account, welcome, profile}},
		{"dispatch", []*flowStep{pay, notify, parcel, invoice}},
		{"booking", []*flowStep{seat, issue, remind}},
		{"onboarding", []*flowStep{tip, survey}},
		{"prepaid", []*flowStep{hold, paid, deliver}},
	}}
	for _, f := range w.flows.flows {
		for _, step := range f.steps {
			step.atLeastOnce = step.atLeastOnce || w.chance(20)
			s := &stepService{w: w, step: step, isTerse: w.chance(30), byKey: map[string]*stepCall{}, refusedKeys: map[string]bool{}}
			s.honoursKeys = w.chance(70) || s.step.atLeastOnce
			s.findsKeys = w.chance(30) && !s.step.atLeastOnce
			s.promisesReplay = s.storesRejections() && w.chance(50)
			s.marksReplays = s.storesRejections() && w.chance(50)
			s.declinesIn2xx = !step.atLeastOnce && w.chance(25)
			s.service = w.add(&service{name: step.name, inHouse: true, mishaps: plainMishaps, answer: s.respond})
			w.flows.services = append(w.flows.services, s)
		}
	}
	w.flows.wallet = w.openWallet()
	w.flows.escrow = w.openEscrow()
}

func (w *walk) workflowSettings() string {
	text := fmt.Sprintf("retry-budget = 4\nretry-max = \"1m\"\nalert-url = %q\n", w.pager.url())
	for _, s := range w.flows.services {
		text += s.effectSettings("do")
		if s.step.hasUndo {
			text += s.effectSettings("undo")
		}
	}
	text += fmt.Sprintf("[workflow.prepaid]\ndeadline = %q\n", prepaidDeadline)
	for _, f := range w.flows.flows {
		for _, s := range f.steps {
			text += fmt.Sprintf("[[workflow.%s.step]]\n%s", f.name, s.settings())
		}
	}
	text += w.flows.wallet.settings() + w.flows.escrow.settings() + eventSource
	fmt.Fprint(w.history, text)
	return text
}

func (s *stepService) effectSettings(verb string) string {
	text := fmt.Sprintf("[effect.%s.%s]\nurl = \"%s/%[2]s\"\nverbatim = true\ntimeout = \"5s\"\n", s.name, verb, s.url())
	if s.step.atLeastOnce {
		text += "delivery = \"at-least-once\"\n"
	}
	if s.honoursKeys && !s.step.atLeastOnce {
		text += fmt.Sprintf("key-ttl = %q\n", cmp.Or(s.step.keyTTL, 24*time.Hour))
	}
	if s.promisesReplay {
		text += "remembers-refusals = true\n"
	}
	if s.findsKeys {
		text += fmt.Sprintf("lookup-url = \"%s/?key={key}\"\n", s.url())
		text += "payload-headers = { Account = '.run' }\n"
	}
	return text
}

// settings make each payload a stepRequest.
func (s *flowStep) settings() string {
	text := fmt.Sprintf("name = %q\noptional = %v\npivot = %v\n", s.name, s.optional, s.isPivot)
	item := "0"
	if s.forEachItem {
		item = ".item"
		text += "each = '[range(.input.items)]'\nparallel = 2\nresult = '{id: .result.id}'\n"
	}
	if s.needsCoupon {
		text += "when = '.input.coupon'\n"
	}
	if s.needsCarrier {
		text += "when = '.input.carrier'\n"
	}
	if s.delay > 0 {
		text += fmt.Sprintf("delay = %q\n", s.delay)
	}
	var after, ids []string
	for _, parent := range s.after {
		after = append(after, fmt.Sprintf("%q", parent.name))
		if parent.forEachItem {
			ids = append(ids, "(.steps."+parent.name+" // [])[].id")
		} else {
			ids = append(ids, "(.steps."+parent.name+".id // empty)")
		}
	}
	text += fmt.Sprintf("after = [%s]\n", strings.Join(after, ", "))
	names := fmt.Sprintf("run: .input.run, step: %q, item: %s", s.name, item)
	if s.awaitsSignal {
		text += fmt.Sprintf("signal = %q\ntimeout = %q\n", s.name, paymentTimeout)
	} else {
		text += fmt.Sprintf("effect = \"%s.do\"\npayload = '{ %s, ids: [%s] }'\n", s.name, names, strings.Join(ids, ", "))
	}
	if s.hasUndo {
		text += fmt.Sprintf("undo = \"%s.undo\"\nundo-payload = '{ %s, undo: true, ids: [.result.id] }'\n", s.name, names)
	}
	return text
}

// callRef names a step's ticket, or that of its undo, within its run.
type callRef struct {
	Step string
	Item int
	Undo bool
}

func (ref callRef) String() string {
	if ref.Undo {
		return fmt.Sprintf("the undo of %s[%d]", ref.Step, ref.Item)
	}
	return fmt.Sprintf("%s[%d]", ref.Step, ref.Item)
}

type stepRequest struct {
	callRef
	Run string
	IDs []string // the results of the steps before it, or of the step that it undoes
}

// stepCall is a step's or an undo's record at its service.
type stepCall struct {
	step    *flowStep
	refused bool // until the operator has its cause fixed

	requests   int
	id         string // its result; "" unless it has happened
	key        string // under which it has happened
	account    string // in which it has happened
	happenedAt time.Time
	told       bool // the program has been told that it has happened
	givenUp    bool // the operator has discarded it
	accepted   bool // the operator has seen it done, and has cancelled the run or continued the rollback
	wasOpen    bool // the program had not been told of it when the run was cancelled
	disproved  bool // the last response was a rejection that the program can know to be stored

	confirmedAt time.Time // by its service, for the last time
}

func (c *stepCall) hasHappened() bool { return c.id != "" }

// stepService carries out a step and its undo.
type stepService struct {
	*service
	w              *walk
	step           *flowStep
	honoursKeys    bool
	findsKeys      bool
	promisesReplay bool // of rejections, by remembers-refusals
	marksReplays   bool // of rejections, by a header
	isTerse        bool // it responds to a repeat without the result
	declinesIn2xx  bool // in a nested member, or by a word that the program does not know

	byKey       map[string]*stepCall
	refusedKeys map[string]bool
}

// storesRejections is false with at-least-once delivery, where an operator's retry has the same key.
func (s *stepService) storesRejections() bool { return s.honoursKeys && !s.step.atLeastOnce }

func (s *stepService) respond(request *http.Request, body []byte, m mishap) reply {
	if request.Method == http.MethodGet {
		return s.lookUp(request.Header.Get("Account"), request.URL.Query().Get("key"), m)
	}
	var asked stepRequest
	check(json.Unmarshal(body, &asked))
	r := s.w.flows.byKey[asked.Run]
	c := r.calls[asked.callRef]
	if c == nil {
		s.w.faultOfRun(r, outOfTurn, "%v is sent, and the run has no such step", asked.callRef)
		return reply{status: http.StatusBadRequest}
	}
	s.w.judgeStepRequest(r, asked)
	c.requests++
	c.disproved = false
	if m != "" && chance(s.dice, 50) {
		s.w.tellRun(r, "  the request for %v is lost: %s", asked.callRef, m)
		return reply{mishap: m}
	}
	a := s.carryOut(r, asked, request.Header.Get("Idempotency-Key"))
	if m != "" {
		s.w.tellRun(r, "  that response is lost: %s", m)
	}
	a.mishap = m
	return a
}

func (s *stepService) carryOut(r *flowRun, asked stepRequest, key string) reply {
	c := r.calls[asked.callRef]
	if s.honoursKeys && s.byKey[key] == c {
		s.w.tellRun(r, "  %v is repeated under its key", asked.callRef)
		a := c.confirmation()
		if s.isTerse {
			a.status = http.StatusNoContent
		}
		return a
	}
	if c.refused || s.refusedKeys[key] {
		s.w.tellRun(r, "  %v is refused", asked.callRef)
		r.mayStop = r.mayStop || (!asked.Undo && !s.step.optional)
		return s.reject(c, key, !asked.Undo && r.hasStepAfter(s.step))
	}

	s.w.judgeStepEffect(r, asked, key)
	c.id = fmt.Sprint(s.name, "-", len(s.byKey)+1)
	c.key = key
	c.account = asked.Run
	c.happenedAt = time.Now()
	s.byKey[key] = c
	s.w.tellRun(r, "  %v happens as %s, with %v", asked.callRef, c.id, asked.IDs)
	return c.confirmation()
}

func (r *flowRun) hasStepAfter(step *flowStep) bool {
	for _, c := range r.calls {
		if slices.Contains(c.step.after, step) {
			return true
		}
	}
	return false
}

func (s *stepService) reject(c *stepCall, key string, hasDependents bool) reply {
	if s.step.atLeastOnce && chance(s.dice, 50) {
		return ok(object{"ok": false, "error": "declined"})
	}
	if s.declinesIn2xx && hasDependents && chance(s.dice, 50) {
		return pick(s.dice, ok(object{"data": object{"status": "unpaid"}}), ok(object{"paid": false}))
	}
	if s.declinesIn2xx {
		return pick(s.dice, ok(object{"payment": object{"status": "declined"}}),
			reply{status: http.StatusCreated, body: object{"status": "insufficient_funds"}})
	}
	a := reply{status: http.StatusUnprocessableEntity, body: object{"message": "declined"}}
	isMarked := s.marksReplays && s.refusedKeys[key]
	if isMarked {
		a.header = map[string]string{"Idempotent-Replayed": "true"}
	}
	a.given = func() { c.disproved = s.promisesReplay || isMarked }
	s.refusedKeys[key] = s.storesRejections()
	return a
}

func (c *stepCall) confirmation() reply {
	a := ok(object{"id": c.id})
	a.given = func() {
		c.told = true
		c.confirmedAt = time.Now()
	}
	return a
}

// lookUp finds a key only in the account of its run.
func (s *stepService) lookUp(account, key string, m mishap) reply {
	if m != "" {
		return reply{mishap: m}
	}
	c := s.byKey[key]
	if c == nil || c.account != account {
		return nowhere
	}
	return c.confirmation()
}

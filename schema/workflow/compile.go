package workflow

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Workflow is a definition that was checked and compiled. It may plan several runs at once.
type Workflow struct {
	steps   []*step // each after those that it depends on
	hasUndo bool

	definition Definition
	end        *step // stands for the end of a run, and depends on all steps
	output     *expression
	again      *expression // nil if there is none
	maxRunsBy  *expression // likewise
}

type step struct {
	Step
	index     int // in the definition
	parents   []*step
	ancestors []*step // all that it depends on, directly or not
	delay     time.Duration
	timeout   time.Duration

	when, each, payload, undoPayload, notBefore, failWhen *expression // nil if there is none

	guessingFailWhen [2]*expression // failWhen, in which an unfit comparison is false, and in which it is true

	precedesPivot bool
}

// Problem is one fault of a definition.
type Problem struct {
	Step int    // its index; -1 for the workflow as a whole
	Key  string // of that step's table, such as "after"; may be ""
	Says string // with the step's name, and what to do
}

// Compile checks a definition, and returns the workflow if there is no problem. Whether its effects exist, and whether
// its name is free, is for the caller to check.
func Compile(d Definition) (*Workflow, []Problem) {
	if len(d.Steps) == 0 {
		return nil, []Problem{{Step: -1, Says: "it has no step"}}
	}
	if len(d.Steps) > MaxSteps {
		return nil, []Problem{{Step: MaxSteps, Says: fmt.Sprintf("it has %d steps, and the limit is %d", len(d.Steps), MaxSteps)}}
	}
	c := &compiler{byName: map[string]*step{}, dialect: d.Dialect}
	for i, s := range d.Steps {
		c.add(&step{Step: s, index: i})
	}
	for _, s := range c.steps {
		c.link(s)
	}
	sorted := c.sort()
	c.graphIsWhole = len(c.problems) == 0
	for _, s := range c.steps {
		c.compileKeys(s)
		c.checkSignal(s)
		c.checkOnlyWakes(s)
		c.checkChild(s)
		c.checkGiveUp(s)
		c.checkOnRejection(s)
		if c.graphIsWhole {
			c.checkAgainstPivots(s)
			s.precedesPivot = d.PrecedesPivot(s.Name)
		}
	}
	w := &Workflow{steps: sorted, hasUndo: d.HasUndo(), definition: d, end: &step{index: -1, ancestors: sorted}}
	c.compileEnd(w)
	c.compileLimit(w)
	if len(c.problems) > 0 {
		return nil, c.problems
	}
	return w, nil
}

type compiler struct {
	steps        []*step
	byName       map[string]*step
	problems     []Problem
	graphIsWhole bool
	dialect      Dialect
}

func (c *compiler) refuse(s *step, key, format string, args ...any) {
	says := fmt.Sprintf(format, args...)
	if s.index >= 0 {
		says = "step " + cmp.Or(fmt.Sprintf("%.50s", s.Name), strconv.Itoa(s.index+1)) + ": " + says
	}
	c.problems = append(c.problems, Problem{Step: s.index, Key: key, Says: says})
}

var stepName = regexp.MustCompile(`^[a-z][a-z0-9_-]{0,39}$`)

func (c *compiler) add(s *step) {
	c.steps = append(c.steps, s)
	switch {
	case s.Name == "":
		c.refuse(s, "", `name is missing: write name = "…"`)
	case !stepName.MatchString(s.Name):
		c.refuse(s, "name", "take a name in lower case that begins with a letter, of at most 40 letters, digits, _ and -")
	case c.byName[s.Name] != nil:
		c.refuse(s, "name", "an earlier step has this name")
	default:
		c.byName[s.Name] = s
	}
	if s.Effect == "" && s.Signal == "" && s.Workflow == "" {
		c.refuse(s, "", `effect is missing: write effect = "…", the effect that carries it out`)
	}
}

func (c *compiler) link(s *step) {
	for _, name := range s.After {
		parent := c.byName[name]
		if parent == nil {
			c.refuse(s, "after", "after names %.50q, and there is no such step", name)
			continue
		}
		s.parents = append(s.parents, parent)
	}
}

// sort orders the steps by their dependencies with a depth-first search, which also finds the cycles and the ancestors.
func (c *compiler) sort() (sorted []*step) {
	var path []string // of the steps that are being visited
	var visit func(s *step)
	visit = func(s *step) {
		if slices.Contains(sorted, s) {
			return
		}
		path = append(path, s.Name)
		for _, parent := range s.parents {
			if first := slices.Index(path, parent.Name); first >= 0 {
				c.refuse(s, "after", "after makes a cycle: %s after %s", s.Name, strings.Join(path[first:], " after "))
				continue
			}
			visit(parent)
			s.addAncestors(parent)
		}
		path = path[:len(path)-1]
		sorted = append(sorted, s)
	}
	for _, s := range c.steps {
		visit(s)
	}
	return sorted
}

func (s *step) addAncestors(parent *step) {
	for _, ancestor := range append([]*step{parent}, parent.ancestors...) {
		if !slices.Contains(s.ancestors, ancestor) {
			s.ancestors = append(s.ancestors, ancestor)
		}
	}
}

// expression checks what an expression reads only if the graph is whole. Otherwise one mistake would be told many times.
func (c *compiler) expression(s *step, key, source string, members ...string) *expression {
	if source == "" {
		return nil
	}
	e, err := compileExpression(key, source, c.dialect)
	if err != nil {
		c.refuse(s, key, "%s is no valid jq: %.200s%s", key, err, c.quotingHint(source))
		return nil
	}
	if c.graphIsWhole {
		c.checkReads(s, e, members)
	}
	return e
}

func (c *compiler) compileKeys(s *step) {
	members := []string{"input", "steps", "errors"}
	s.notBefore = c.expression(s, "not-before", s.NotBefore, members...)
	s.when = c.expression(s, "when", s.When, members...)
	s.each = c.expression(s, "each", s.Each, members...)
	payload := s.Payload
	if s.Each != "" {
		members = append(members, "item")
		payload = cmp.Or(payload, ".item")
	}
	s.payload = c.expression(s, "payload", payload, members...)
	c.expression(s, "result", s.Result, "result") // the relay runs it: see Trimmer
	s.failWhen = c.expression(s, "fail-when", s.FailWhen, append(members, "result")...)
	if s.failWhen != nil {
		s.guessingFailWhen = [2]*expression{s.failWhen.guessing(false), s.failWhen.guessing(true)}
	}
	if s.Undo != "" {
		s.undoPayload = c.expression(s, "undo-payload", cmp.Or(s.UndoPayload, "{input, result}"), append(members, "result")...)
	} else if s.UndoPayload != "" {
		c.refuse(s, "undo-payload", "undo-payload needs undo, the effect that gets it")
	}

	if s.Parallel < 0 || s.Parallel > MaxElements {
		c.refuse(s, "parallel", "parallel must be a number from 1 to %d, not %d", MaxElements, s.Parallel)
	} else if s.Parallel > 0 && s.Each == "" {
		c.refuse(s, "parallel", "parallel needs each, since it limits how many elements are under way at once")
	}

	s.delay = c.duration(s, "delay", s.Delay)
	if s.Delay != "" && s.NotBefore != "" {
		c.refuse(s, "not-before", "not-before and delay both say when the step goes out: leave one out")
	}
}

func (c *compiler) duration(s *step, key, text string) time.Duration {
	length, ok := ReadDelay(text)
	mayBeZero := text == "" || key == "delay"
	switch {
	case !ok:
		c.refuse(s, key, `%s must be a time such as "90s", "12h" or "7d", of at most %d days, not %.50q`, key, maxDelayDays, text)
	case length < time.Millisecond && !mayBeZero:
		c.refuse(s, key, "%s must be at least 1ms: to wait without a limit, leave it out", key)
	}
	return length
}

// checkReads refuses a path that could only give null.
func (c *compiler) checkReads(s *step, e *expression, members []string) {
	for _, path := range e.reads {
		if len(path) > 0 && path[0] != SkippedMember && !slices.Contains(members, path[0]) {
			c.refuse(s, e.key, "%s reads .%.50s, and sees only .%s", e.key, path[0], strings.Join(members, ", ."))
			return
		}
		namesStep := len(path) >= 2 && (path[0] == "steps" || path[0] == "errors")
		if !namesStep {
			continue
		}
		other := c.byName[path[1]]
		reading := fmt.Sprintf("%s reads .%s.%.50s", e.key, path[0], path[1])
		switch {
		case other == nil:
			c.refuse(s, e.key, "%s, and there is no such step%s", reading, c.quotingHint(e.source))
			return
		case !slices.Contains(s.ancestors, other):
			c.refuse(s, e.key, "%s, and sees only the steps that it depends on: name that step in after", reading)
			return
		case path[0] == "errors" && !other.Optional:
			c.refuse(s, e.key, "%s, and the run does not go on if that step fails: make it optional", reading)
			return
		}
	}
}

// quotingHint is "" unless an expression names a step with a hyphen, which jq takes for a subtraction.
func (c *compiler) quotingHint(source string) string {
	for _, s := range c.steps {
		for _, member := range []string{".steps.", ".errors."} {
			if strings.Contains(s.Name, "-") && strings.Contains(source, member+s.Name) {
				return fmt.Sprintf(". A name with - needs quotes: write %s%q", member, s.Name)
			}
		}
	}
	return ""
}

const maxDelayDays = 3650

// ReadDelay reads a length of time such as "90s" or "7d". ok is false for a negative one, and for one of over ten years.
func ReadDelay(text string) (delay time.Duration, ok bool) {
	const day = 24 * time.Hour
	if text == "" {
		return 0, true
	}
	if number, inDays := strings.CutSuffix(text, "d"); inDays {
		days, err := strconv.ParseUint(number, 10, 16) // 16 bits of days can't overflow a duration
		if err != nil {
			return 0, false
		}
		return time.Duration(days) * day, days <= maxDelayDays
	}
	delay, err := time.ParseDuration(text)
	if err != nil {
		return 0, false
	}
	return delay, delay >= 0 && delay <= maxDelayDays*day
}

package queue

import (
	"cmp"
	"fmt"
	"reflect"
	"strings"
	"time"

	"comanda/effects"
	"comanda/relay/node"
	"comanda/schema/effect"
	"comanda/store/db"
	"comanda/store/diff"
	"comanda/store/outbox"
	"comanda/store/runs"
)

// registry checks a Config, and translates it for the relay and the store.
type registry struct {
	config  Config
	network *effects.Network
	tasks   map[string]Task
	faults  []string

	hasSecret     bool     // an endpoint has one
	missingFields []string // faults with Config.Strict, and otherwise warnings
	transactions  *transactions
	rowCheck      *rowCheck

	assembled *node.Tasks
	signals   map[string]map[string]AnySignal   // by name, and then by workflow
	functions map[string]map[string][]diff.Need // by workflow, and then by effect
}

// newRegistry assembles the tasks of a Config. It notes their faults, which err reports.
func newRegistry(c Config, network *effects.Network) *registry {
	r := &registry{config: c, network: network, tasks: map[string]Task{}, assembled: node.NewTasks()}
	r.signals = map[string]map[string]AnySignal{}
	r.functions = map[string]map[string][]diff.Need{}
	r.transactions = &transactions{shared: map[string]*turns{}}
	r.rowCheck = &rowCheck{}
	r.checkSettings()
	for i, task := range c.Tasks {
		r.add(fmt.Sprintf("Tasks[%d]", i), task)
	}
	for _, p := range c.Periodic {
		r.addPeriodic(p)
	}
	if len(r.faults) == 0 { // or a refused effect would be reported again as an unknown one
		for _, problem := range r.assembled.Check() {
			r.refuse("%s", problem.Says)
		}
	}
	if c.Strict {
		r.faults = append(r.faults, r.missingFields...)
	}
	needsAppDB := r.transactions.isUsed && db.IsURL(c.Database)
	if needsAppDB && c.AppDB == nil {
		r.refuse("AppDB is nil: on PostgreSQL, NewTxEffect needs your own *sql.DB")
	}
	return r
}

func (r *registry) err() error {
	if len(r.faults) > 0 {
		return fmt.Errorf("%w: %s", ErrConfig, strings.Join(r.faults, "\n"))
	}
	return nil
}

func (r *registry) refuse(format string, args ...any) {
	r.faults = append(r.faults, fmt.Sprintf(format, args...))
}

// checkRange also refuses NaN.
func checkRange[T cmp.Ordered](r *registry, field string, value, least, most T) {
	isInRange := value >= least && value <= most
	if !isInRange {
		r.refuse("%s must be between %v and %v, not %v", field, least, most, value)
	}
}

// checkStandalone checks what an appliance gets from its command line, or does not need.
func (r *registry) checkStandalone() {
	c := r.config
	if strings.TrimSpace(c.Database) == "" || c.Database == ":memory:" || strings.HasPrefix(c.Database, "file:") {
		r.refuse(`Database must be the plain path of a file, such as "app.db", or a postgres:// URL`)
	}
	if len(c.Tasks)+len(c.Periodic) == 0 {
		r.refuse("Tasks is empty: list your effects and workflows")
	}
	checkRange(r, "Lease", c.Lease, 2*effect.MinTimeout, 24*time.Hour)
	checkRange(r, "StopWait", cmp.Or(c.StopWait, node.DefaultStopWait), time.Millisecond, 24*time.Hour)
}

func (r *registry) checkSettings() {
	c := r.config
	r.retention("Retention", c.Retention)
	if _, err := time.LoadLocation(c.Zone); err != nil {
		r.refuse(`Zone: %s: write a name such as "Europe/Madrid", and import time/tzdata on a machine without zones`, err)
	}
	if c.Zone == "Local" {
		r.refuse(`Zone can't be "Local", since processes must agree on their slots: write a name such as "Europe/Madrid"`)
	}
}

// retention checks a task's own retention, and returns the one that applies.
func (r *registry) retention(field string, own time.Duration) time.Duration {
	if own == 0 {
		return r.config.Retention
	}
	checkRange(r, field, own, time.Millisecond, effect.MaxKeep)
	return own
}

// stringTasks says of each task whether its payload may be a JSON string. struct{} takes any JSON, and has no use for it.
func (r *registry) stringTasks() map[string]bool {
	takesString := map[string]bool{}
	for name, task := range r.tasks {
		t := task.payloadType()
		hasPayload := t != reflect.TypeFor[struct{}]()
		takesString[name] = t.Kind() == reflect.String || (hasPayload && mayDecode(task, `"{}"`))
	}
	return takesString
}

func isNil(task Task) bool { return task == nil || reflect.ValueOf(task).IsZero() }

// add registers the task in a field, and returns its name, or "" for nil.
func (r *registry) add(field string, task Task) string {
	if isNil(task) {
		r.refuse("%s is nil: create the effect or workflow before you name it", field)
		return ""
	}
	return task.register(r)
}

// addFor is add for a task whose payload comanda builds. sample has the members of that payload, all null, and want names its type.
func (r *registry) addFor(field string, task Task, sample, want string) string {
	name := r.add(field, task)
	if name != "" && !mayDecode(task, sample) {
		r.refuse("%s: the payload of %s must be %s", field, name, want)
	}
	return name
}

// reserve reports whether a task is new and may have its name.
func (r *registry) reserve(name string, task Task) bool {
	earlier := r.tasks[name]
	if earlier == task {
		return false
	}
	if earlier != nil {
		r.refuse("two effects or workflows are called %q: rename one, or use the same value in both places", name)
		return false
	}
	r.tasks[name] = task
	if !outbox.IsOwnEffect(name) {
		r.refuse("the name %.50q belongs to comanda's shop, whose tickets a queue leaves alone: put a word in front, such as app.%.50[1]s", name)
		return false
	}
	if err := outbox.CheckNewEffectName(name); err != nil {
		r.refuse("%s", err)
		return false
	}
	return true
}

func (r *registry) addPeriodic(p Periodic) {
	entry := runs.Periodic{Name: p.Name, Cron: p.Cron}
	entry.Ticket = r.addFor("periodic "+p.Name+": Do", p.Do, `{"name":null,"slot":null}`, "queue.Slot or struct{}")
	if p.SkipOverlap {
		entry.Overlap = "skip"
	}
	r.assembled.Periodic = append(r.assembled.Periodic, entry)
}

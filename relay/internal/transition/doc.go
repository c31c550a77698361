// Package transition takes a run from one step's response to the next step's request in one commit.
//
// A transition is one run's part of a commit: its start or a result, the plan that follows, and the new steps with their claims and
// attempts. The plan, the requests and the search for workers come before it, outside the write lock. Read advance.go, and then the
// guard and the rows in store/runs/transition.go. The planner stores its plans as transitions too (store.go), start.go starts a run
// with its first steps, and call.go runs transactional functions inside their transitions.
//
// Between two transitions the run is kept in memory (cache.go). That is only a cache. Nobody owns a run on disk beyond its step's
// lease, the run's version says whether the cache holds, and letting go of it takes no write. After each commit the tables are as
// the planner and the lanes would have left them.
//
// Its tests are in packages relay and queue, since they need a lane.
package transition

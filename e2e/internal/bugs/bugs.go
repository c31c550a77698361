// Package bugs lists the seeded bugs: faults that an engineer might build in, each with who must see it. A check that
// can't fail would prove nothing.
//
// All bugs are laid over the tree at once, each behind a switch, so a package is built once for all of them. In that build
// COMANDA_BUG chooses. No other build has any of it.
package bugs

// Var names the bugs that act, separated by commas.
const Var = "COMANDA_BUG"

// None is the value of Var for a control: the build with the bugs, while none of them acts.
const None = "none"

// TellVar, if it is set, makes the program print Reached to its standard error when it first comes to a bug.
const TellVar = "COMANDA_BUG_TELL"

// Bug is a piece of one file and what it becomes.
//
// In New, OLD stands for the piece, and BUG is true while this bug is chosen. With BUG false, New must do what the piece
// did. A seed of the simulation that never evaluates BUG is not tried for it, so BUG comes last in a condition.
type Bug struct {
	Name     string
	File     string // from the top
	Old, New string
	SeenBy
}

// Reached is what a program says when it comes to the bug; see TellVar.
func (b Bug) Reached() string { return "reached the bug: " + b.Name + "\n" }

// SeenBy says who must see a bug.
type SeenBy struct {
	Tests      []Test // fail with it; TestSeededBugs in e2e runs them
	OnPostgres []Test // fail with it where a schema takes the place of each file; TestSeededBugs runs them too
	Controls   []Test // choose it themselves, and pass if it is seen
	Proof      *Proof // fails with it; TestMutations in e2e/internal/prove runs that
	Model      bool   // of the book; `strength -model` plays it
	Simulation bool   // `strength` runs it, also for the bugs that it need not see
}

// Test is a test function.
type Test struct {
	Package string // from the top, as in "store/outbox"
	Name    string
}

// Proof says how a proof fails while a guard is out.
type Proof struct {
	Name   string
	Fails  Step
	Second string // the guard that is the second line, or ""
	Held   Step   // passes all the same, because the second line holds
	Both   Step   // fails with both out
}

// Step is a step of a proof, by the name that TestMutations has for its query, and what it shows in a few words.
type Step struct{ Name, Shows string }

package queue_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"comanda/relay/queue"
	"comanda/store/lab/testrun"
)

func TestCompilerStopsMistakesOfAFlow(t *testing.T) {
	testrun.Slow(t, "runs the compiler")
	t.Parallel()
	out, _ := exec.Command("go", "build", "-gcflags=comanda/relay/queue/testdata/mistakes=-e", "./testdata/mistakes").CombinedOutput()
	for i, line := range strings.Split(string(must(os.ReadFile("testdata/mistakes/mistakes.go"))), "\n") {
		if isRefused := strings.Contains(string(out), fmt.Sprintf("mistakes.go:%d:", i+1)); isRefused != strings.HasSuffix(line, "// wrong") {
			t.Errorf("the compiler refuses %s: %t\n%s", line, isRefused, out)
		}
	}
}

type (
	plainFlow = queue.Flow[struct{}]
	plainCall = queue.Call[struct{}]
	intStep   = queue.Node[struct{}, int]
)

func giving[R any](f plainFlow, name string, result R, reads ...queue.AnyHandle) queue.Node[struct{}, R] {
	return queue.Do(f, name, func(plainCall) (R, error) { return result, nil }, reads...)
}

func TestOpenStopsMistakesOfAFlow(t *testing.T) {
	var foreign queue.Handle[int]
	queue.Define("other", func(f plainFlow) queue.Handle[int] { foreign = giving(f, "a", 1); return foreign })
	counts := queue.NewEffectWithResult("count", func(context.Context, queue.Ticket[int]) (int, error) { return 1, nil }, nil)
	undo := func(plainCall, int) error { return nil }
	for says, mistake := range map[string]func(f plainFlow, a intStep){
		"step b: it needs the result of step a, which may be skipped": func(f plainFlow, a intStep) {
			a.With(func(s *queue.Step) { s.When = "false" })
			giving(f, "b", 1, a)
		},
		"output or Again: it needs the result of step a, which may be skipped or fail": func(_ plainFlow, a intStep) { a.Optional() },
		"it reads the result of step a, which is removed":                              func(f plainFlow, a intStep) { a.Removed(); giving(f, "b", 1) },
		"step c, which is a list": func(f plainFlow, _ intStep) {
			element := queue.ElementOf(giving(f, "b", []int{1}))
			one := giving(f, "c", 1)
			one.Each(element)
			giving(f, "d", 1, one)
		},
		"step c: it reads an element":          func(f plainFlow, _ intStep) { giving(f, "c", 1, queue.ElementOf(giving(f, "b", []int{1}))) },
		"of the workflow other":                func(f plainFlow, _ intStep) { giving(f, "b", 1, foreign) },
		"step b: one of its handles is empty":  func(f plainFlow, _ intStep) { giving(f, "b", 1, queue.Value[int]{}) },
		"step c: one of its handles is empty":  func(f plainFlow, _ intStep) { giving(f, "c", 1).Each(queue.ElementOf[int](nil)) },
		`are called "w.a"`:                     func(f plainFlow, _ intStep) { giving(f, "a", 1) },
		"take a name in lower case":            func(f plainFlow, _ intStep) { queue.Wait(f, queue.Signal[int]("a:b"), 0) },
		"its function is nil":                  func(f plainFlow, _ intStep) { queue.Do[struct{}, int](f, "b", nil) },
		"has no exported field":                func(f plainFlow, _ intStep) { giving(f, "b", struct{ cents int }{1}) },
		"unsupported type: chan int":           func(f plainFlow, _ intStep) { giving(f, "b", make(chan int)) },
		"result of count is a int, and no str": func(f plainFlow, a intStep) { queue.Send[string](f, "b", counts, a) },
		"With can't set Payload":               func(_ plainFlow, a intStep) { a.With(func(s *queue.Step) { s.Result = ".result.id" }) },
		"it has two undos":                     func(_ plainFlow, a intStep) { a.Undo(undo).Undo(undo) },
		"after makes a cycle":                  func(f plainFlow, a intStep) { a.After(giving(f, "b", 1, a)) },
		"Options are for a function": func(f plainFlow, _ intStep) {
			queue.Wait(f, queue.Signal[int]("b"), 0).Options(queue.EffectOptions{Rate: 1})
		},
		"effect w.a.undo: RetryBudget": func(_ plainFlow, a intStep) { a.Undo(undo).UndoOptions(queue.EffectOptions{RetryBudget: -1}) },
	} {
		t.Run(says, func(t *testing.T) {
			w := queue.Define("w", func(f plainFlow) queue.Handle[int] {
				a := giving(f, "a", 1)
				mistake(f, a)
				return a
			})
			_, err := queue.Open(t.Context(), queue.Config{Database: t.TempDir() + "/q.db", Tasks: []queue.Task{w}})
			wantError(t, err, queue.ErrConfig, says)
		})
	}
}

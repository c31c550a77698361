package console

import (
	"testing"

	"comanda/schema/workflow"
)

func TestPagesLeadThroughATree(t *testing.T) {
	t.Parallel()
	child := oneStep(workflow.Step{When: ".input.n? + 1"})
	child.Again = `{n: "text"}`
	f := newFlows(t, child, workflow.Definition{Name: "order", Steps: []workflow.Step{{Name: "tell", Workflow: "notify"}}})
	f.start("order", "{}", "ana")
	f.startChildren("notify")
	f.says("/runs/1", "which is a child run of notify", `href="/runs/2"`)
	f.says("/runs/1/cancel", "With its parent and its children")
	f.succeed("mail.send", "{}")
	f.says("/runs/2", "Parent: run 1", "Next: run 4")
	f.says("/runs/1", "another run needs attention", "Open run 4").hasBadge("1")

	f.get("/runs/2/cancel").press("/runs/4/act").wants(200, "Previous: run 2")
	f.plan()
	f.says("/attention", "has a child that has ended without completing").hasBadge("1")
	f.get("/runs/1/supply?step=tell").press("/runs/1/supply", "result", "{}").wants(200)
	f.plan()
	f.says("/runs/1", "<title>tell: done").hasBadge("0")
}

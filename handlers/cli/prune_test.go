package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"comanda/store/lab/testrun"
)

func TestPruneForgetAndReplayCommands(t *testing.T) {
	testrun.Slow(t, "runs many commands")
	b, path := newShop(t)
	t.Chdir(filepath.Dir(path))
	for _, step := range []struct {
		args string
		code int
		says string
	}{
		{"replay EVT-1", 0, "its body would be refused"},
		{"replay EVT-1 --dir .", 0, "its body would be refused"},
		{"replay ORD-1", 0, "order ORD-1, event EVT-1"},
		{"prune --bodies-days 1", 0, "of 1 day,"},
		{"replay EVT-2", 1, "there is no event EVT-2"},
		{"replay", 2, "name one event"},
		{"replay --all --since soon", 2, "30d"},
		{"replay --all --since 2999-01-01", 0, "0 of 0 orders"},
		{"prune", 0, "pruned: bodies 0"},
		{"prune --bodies-days 500", 2, "no more than"},
		{"prune --nightly maybe", 2, "on or off"},
		{"prune --nightly off --bodies-days 0", 0, "is off"},
		{"prune", 1, "would prune: orders 1"},
		{"prune --yes --tickets-days 0", 0, "pruned: orders 1 (bodies 1, attempts 0, tickets 1)"},
		{"receipt ORD-1", 0, "verdict: refunded exactly once"},
		{"events show EVT-1", 0, "its body was pruned"},
		{"credit set CUS-7 21.00 MXN", 0, ""},
		{"replay --all --since 1d", 0, "today its goods would be reserved"},
		{"forget CUS-7", 1, "would forget CUS-7: orders 1, other messages 0, refused bodies 0, credit limits 1"},
		{"forget CUS-7 --json", 1, `"preview"`},
		{"forget CUS-7 --yes", 0, "orders 1"},
		{"credit set CUS-8 1.00 MXN", 0, ""},
		{"forget CUS-8 --yes", 0, "on a stick"},
		{"forget CUS-7 --yes", 1, "there is no customer"},
		{"doctor", 0, ""},
	} {
		if code := b.run(strings.Fields(step.args)...); code != step.code || !strings.Contains(b.out.String()+b.err.String(), step.says) {
			t.Errorf("%s exits %d: %s%s", step.args, code, b.out.String(), b.err.String())
		}
	}
	if copies, _ := filepath.Glob(filepath.Join(filepath.Dir(path), ".comanda-*")); len(copies) > 0 {
		t.Errorf("left behind: %v", copies)
	}
}

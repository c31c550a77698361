package workflow

import (
	"context"
	"errors"
	"fmt"
	"time"

	"comanda/schema/internal/jsonsize"
	"comanda/schema/jq"
)

// Trimmer is the compiled Result of a step. It is safe for concurrent use.
type Trimmer struct {
	expression *expression
	runKey     string
}

// ResultExpression is the Result of a step, with the Dialect of its definition.
type ResultExpression struct {
	Source  string
	Dialect Dialect
}

// NewTrimmer compiles the Result of a step.
func NewTrimmer(result ResultExpression) (*Trimmer, error) {
	e, err := compileExpression("result", result.Source, result.Dialect)
	if err != nil {
		return nil, fmt.Errorf("compile a step's result: %w", err)
	}
	return &Trimmer{expression: e}, nil
}

// ForRun returns a copy whose expression has a run's key as $run.
func (t *Trimmer) ForRun(key string) *Trimmer { return &Trimmer{expression: t.expression, runKey: key} }

// Trim returns the JSON that is kept of a response's JSON. The error is ErrOverBudget, or else one short line.
func (t *Trimmer) Trim(response string, budget Budget) (string, error) {
	m := newMeter(budget, time.Now())
	defer m.stop()
	kept, err := t.trim(m, response)
	if m.isExceeded && m.Tentative {
		return "", ErrOverBudget
	}
	if err != nil {
		return "", errors.New(t.expression.describe(err))
	}
	return kept, nil
}

func (t *Trimmer) trim(m *meter, response string) (string, error) {
	if err := m.reserve(jsonsize.Decoded(response)); err != nil {
		return "", err
	}
	decoded, err := jq.Decode([]byte(response))
	if err != nil {
		return "", err
	}
	scope := map[string]any{"result": decoded}
	// A process that is stopping still records its responses, so nothing may interrupt this.
	value, err := t.expression.run(context.Background(), m, t.runKey, scope, MaxResponse)
	if err != nil {
		return "", err
	}
	kept := encode(value)
	if len(kept) > MaxResult {
		return "", fmt.Errorf("it gives more than %d KiB", MaxResult>>10)
	}
	return kept, nil
}

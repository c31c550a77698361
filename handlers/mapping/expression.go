package mapping

import (
	"context"
	"errors"
	"fmt"

	"github.com/itchyny/gojq"

	"comanda/schema/money"
)

// maxOutput is how many bytes the results of one run may have together.
const maxOutput = 1 << 20

// expression is one compiled jq expression with its name in the configuration.
type expression struct {
	name string
	code *gojq.Code
}

// compile reads an expression; "" is none.
func compile(name, source string) (*expression, error) {
	if source == "" {
		return nil, nil
	}
	query, err := gojq.Parse(source)
	if err != nil {
		return nil, syntaxError(name, source, err)
	}
	code, err := gojq.Compile(query, gojq.WithVariables(variables), gojq.WithEnvironLoader(func() []string { return nil }),
		gojq.WithFunction("skip", 1, 1, skip), gojq.WithFunction("gone", 1, 3, gone), gojq.WithFunction("news", 1, 1, news),
		gojq.WithFunction("plus", 2, 2, arithmetic("plus", money.Amount.Add)), gojq.WithFunction("minus", 2, 2, arithmetic("minus", money.Amount.Sub)))
	if err != nil {
		return nil, meaningError(name, source, err)
	}
	return &expression{name, code}, nil
}

// one runs an expression that has to give exactly one result, or a verdict.
func (e *expression) one(ctx context.Context, in input) (any, *verdict, error) {
	results, v, err := e.run(ctx, in, 1)
	if err != nil || v != nil {
		return nil, v, err
	}
	if len(results) == 0 {
		return nil, nil, fmt.Errorf(`%s gave no result: in jq an "empty" inside an object makes the whole object vanish, and so does `+
			`a select or .[] that finds nothing; write [ … ][0] or (… // null) there, or skip("why") for what is no order`, e.name)
	}
	return results[0], nil, nil
}

// run collects at most so many results, or the verdict that ended the expression.
func (e *expression) run(ctx context.Context, in input, most int) (results []any, v *verdict, err error) {
	defer func() {
		if p := recover(); p != nil { // of jq's own: one delivery must not end the server
			results, v, err = nil, nil, fmt.Errorf("%s failed within jq: %v", e.name, p)
		}
	}()
	l := newLimits(ctx, e.name)
	left := maxOutput
	for iter := e.code.RunWithContext(l, in.body, in.values...); ; {
		value, more := iter.Next()
		if !more {
			return results, nil, nil
		}
		if failure, failed := value.(error); failed {
			v, err = e.ended(failure, len(results) > 0 && most == 1)
			return nil, v, err
		}
		if len(results) == most {
			return nil, nil, e.tooMany(most)
		}
		if left -= size(value, left, 0); left < 0 {
			return nil, nil, fmt.Errorf("%s gave more than 1 MiB, or arrays too deep in one another: hand over only what the order needs", e.name)
		}
		results = append(results, value)
	}
}

func (e *expression) tooMany(most int) error {
	if most > 1 {
		return fmt.Errorf("%s gave more than %d parts", e.name, most)
	}
	return fmt.Errorf("%s gave more than one result: in jq each .[] or comma inside an object makes one more object; "+
		"write [ … ] around it, or first(…)", e.name)
}

// ended tells how an expression came to its end before it was through.
func (e *expression) ended(failure error, late bool) (*verdict, error) {
	var halt *gojq.HaltError
	if errors.As(failure, &halt) {
		v, isVerdict := halt.Value().(*verdict)
		switch {
		case !isVerdict:
			return nil, fmt.Errorf(`%s ended with halt: use skip("why") or error("why")`, e.name)
		case late:
			return nil, e.tooMany(1)
		}
		return v, nil
	}
	var limit *limitError
	if errors.As(failure, &limit) || errors.Is(failure, context.Canceled) || errors.Is(failure, context.DeadlineExceeded) {
		return nil, failure
	}
	if why, ok := failure.(gojq.ValueError); ok {
		return nil, fmt.Errorf("%s refused it: %s", e.name, text(why.Value()))
	}
	return nil, fmt.Errorf("%s stopped: %s; a field that may be missing is read with ? or //", e.name, withoutValues(failure.Error()))
}

// maxDepth is how deep arrays and objects of a result may lie in one another.
const maxDepth = 1_000

// size is about how many bytes a value has as JSON. It stops counting beyond most.
func size(v any, most, depth int) (n int) {
	if depth > maxDepth {
		return most + 1
	}
	switch v := v.(type) {
	case string:
		return len(v) + 2
	case []any:
		for _, item := range v {
			if n += 1 + size(item, most-n, depth+1); n > most {
				return n
			}
		}
	case map[string]any:
		for name, item := range v {
			if n += len(name) + 4 + size(item, most-n, depth+1); n > most {
				return n
			}
		}
	case fmt.Stringer: // json.Number and *big.Int
		return len(v.String())
	}
	return n + 2
}

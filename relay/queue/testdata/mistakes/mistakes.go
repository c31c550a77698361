// Package mistakes must not compile: each line that ends with "wrong" has an error, and no other.
package mistakes

import (
	"time"

	"comanda/relay/queue"
)

type (
	order  struct{ Cents int }
	charge struct{ ID string }
	call   = queue.Call[order]
)

var child = queue.Define("child", func(f queue.Flow[charge]) queue.Handle[charge] { return f.Input() })

var _ = queue.Define("parent", func(f queue.Flow[order]) queue.Handle[int] {
	paid := queue.Do(f, "charge", func(call) (charge, error) { return charge{}, nil })
	isGift := queue.Compute(f, "gift", func(call) (bool, error) { return true, nil })
	wrapped := queue.Do(f, "wrap", func(call) (int, error) { return 1, nil }).When(isGift)
	approval := queue.Wait(f, queue.Signal[string]("approved"), time.Hour)

	queue.Do(f, "a", func(c call) (int, error) { return paid.Of(c).ID, nil }, paid)        // wrong
	queue.Do(f, "b", func(c call) (string, error) { return paid.Of(c).Id, nil }, paid)     // wrong
	queue.Do(f, "c", func(c queue.Call[charge]) (int, error) { return 1, nil })            // wrong
	queue.Do(f, "d", func(c call) (int, error) { return wrapped.Of(c) + 1, nil }, wrapped) // wrong
	queue.Do(f, "e", func(c call) (bool, error) { return approval.Of(c), nil }, approval)  // wrong
	paid.Undo(func(call, int) error { return nil })                                        // wrong
	paid.When(approval)                                                                    // wrong
	paid.NotBefore(approval)                                                               // wrong
	paid.Each(paid)                                                                        // wrong
	queue.ElementOf(paid)                                                                  // wrong
	queue.Child(f, "f", child, f.Input())                                                  // wrong
	f.Again(isGift, paid)                                                                  // wrong
	return wrapped                                                                         // wrong
})

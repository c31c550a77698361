package ticket

import "context"

type attemptKey struct{}

// Attempt is the number of the call of an effect's function that got ctx. It begins with 1, and grows with each call that
// has used up retry budget, so the last call has the number of that budget. A person's retry begins with 1 again.
//
// It can't tell whether an earlier call has had an effect: only the ticket's key can. It is 0 for any other context.
func Attempt(ctx context.Context) int {
	number, _ := ctx.Value(attemptKey{}).(int)
	return number
}

// WithAttempt returns a context for which Attempt gives number. A test can use it to call an effect's function by itself.
func WithAttempt(ctx context.Context, number int) context.Context {
	return context.WithValue(ctx, attemptKey{}, number)
}

package queue

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"comanda/store/db"
	"comanda/store/operator"
	"comanda/store/outbox"
	"comanda/store/restore"
	"comanda/store/shop"
)

// ErrNotAllowed says that the state of a ticket or of the database does not allow an operator's act. The message says why, and
// nothing was changed.
var ErrNotAllowed = errors.New("the act is not allowed")

// Act says who does something to a ticket, and why. The operator log keeps both, in up to 1,000 bytes each.
type Act struct {
	// Who is the person behind it. The default is "a Go program".
	Who string
	// Reason is required, except for a retry.
	Reason string
	// Confirm lets [Queue.Retry] send a ticket in review, although its effect may have happened.
	Confirm bool
}

// Retry sends a dead ticket or one in review again, or ends the backoff of a pending one, as "comanda tickets retry" does. A ticket
// in review needs [Act.Confirm], unless its effect is at-least-once. A step whose outcome is unknown needs [Queue.Resolve] first.
//
// It returns [ErrNotAllowed], [ErrNotFound], [ErrPruned], or [ErrInvalid] for a wrong Act.
func (q *Queue) Retry(ctx context.Context, key string, act Act) error {
	return q.act(ctx, key, act, operator.TicketAction{Do: outbox.ActRetry, SendAgain: act.Confirm})
}

// Discard gives a ticket up. If it is a step, that step fails. The errors are those of [Queue.Retry].
func (q *Queue) Discard(ctx context.Context, key string, act Act) error {
	return q.act(ctx, key, act, operator.TicketAction{Do: outbox.ActDiscard})
}

// Resolve records whether the effect of a ticket with an unknown outcome has happened. If so the ticket is done. Otherwise it is
// dead, and can be retried. The errors are those of [Queue.Retry].
func (q *Queue) Resolve(ctx context.Context, key string, happened bool, act Act) error {
	return q.act(ctx, key, act, operator.TicketAction{Do: outbox.ActResolve, Happened: happened})
}

const longestRemark = 1000

func (a Act) check(needsReason bool) error {
	if needsReason && strings.TrimSpace(a.Reason) == "" {
		return errorOf(ErrInvalid, "give an Act.Reason, which the operator log keeps")
	}
	for _, text := range []string{a.Who, a.Reason} {
		if len(text) > longestRemark || !isText(text) {
			return errorOf(ErrInvalid, "Act.Who and Act.Reason must be text of at most %d bytes", longestRemark)
		}
	}
	return nil
}

func (a Act) who() string { return cmp.Or(a.Who, "a Go program") }

func (q *Queue) act(ctx context.Context, key string, by Act, act operator.TicketAction) error {
	if err := by.check(act.Do != outbox.ActRetry); err != nil {
		return fmt.Errorf("%s the ticket %.100q: %w", act.Do, key, err)
	}
	act.Who = by.who()
	act.Reason = by.Reason
	err := q.current().DB.Update(ctx, func(tx *outbox.Tx) error {
		t, err := findTicket(tx, key)
		if err != nil {
			return err
		}
		if !outbox.IsOwnEffect(t.EffectType) {
			return errorOf(ErrNotAllowed, "it belongs to comanda's shop: use the console or `comanda tickets`")
		}
		act.LedgerType = t.EffectType
		_, err = shop.Operator(tx).Act(t.ID, act)
		if err == nil {
			return nil
		}
		if onlyLacksConfirmation(tx, t.ID, act) {
			return fmt.Errorf("%w; in Go, that is Act.Confirm", err)
		}
		return err
	})
	_, isRefused := errors.AsType[*outbox.Conflict](err)
	if isRefused {
		err = errorOf(ErrNotAllowed, "%w", err)
	}
	if err != nil {
		return fmt.Errorf("%s the ticket %.100q: %w", act.Do, key, err)
	}
	return nil
}

func onlyLacksConfirmation(tx *outbox.Tx, ticket int64, act operator.TicketAction) bool {
	if act.Do != outbox.ActRetry || act.SendAgain {
		return false
	}
	act.SendAgain = true
	_, err := shop.Operator(tx).MayAct(ticket, act)
	return err == nil
}

// CatchUp ends the doubt after a restore or a failover, as "comanda restore --caught-up" does. Call it once you have added the lost
// tickets and signals again. Later tickets then count as new, and timeouts fire again. Without a restore it does nothing.
//
// It returns [ErrNotAllowed] if refunds of comanda's shop wait for the catch-up, since the command lists those.
func (q *Queue) CatchUp(ctx context.Context, act Act) error {
	if err := act.check(false); err != nil {
		return fmt.Errorf("catch up: %w", err)
	}
	if _, err := q.current().AppDB.Sync(ctx); err != nil {
		return errorOf(ErrNotAllowed, "catch up: %w", err)
	}
	err := q.current().DB.Update(ctx, func(tx *outbox.Tx) error {
		refunds, err := restore.In(tx).AwaitingCatchUp()
		if err != nil {
			return err
		}
		if len(refunds) > 0 {
			return errorOf(ErrNotAllowed, "it would send %d refunds of comanda's shop: use `comanda restore --caught-up`", len(refunds))
		}
		_, err = restore.In(tx).CatchUp(act.who())
		return err
	})
	if errors.Is(err, db.ErrRefused) {
		err = errorOf(ErrNotAllowed, "%w", err)
	}
	if err != nil {
		return fmt.Errorf("catch up: %w", err)
	}
	return nil
}

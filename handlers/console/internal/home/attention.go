package home

import (
	"cmp"
	"errors"
	"net/http"
	"slices"

	"comanda/handlers/acts"
	"comanda/handlers/console/internal/orders"
	"comanda/handlers/console/internal/page"
	runpages "comanda/handlers/console/internal/runs"
	"comanda/handlers/console/internal/settings"
	"comanda/handlers/console/internal/tickets"
	"comanda/handlers/ops/recovery"
	"comanda/schema/health"
	"comanda/schema/till"
	"comanda/schema/workflow"
	"comanda/store/db"
	"comanda/store/outbox"
	"comanda/store/runs"
	"comanda/store/shop"
	"comanda/store/views"
)

// attentionSheet lists the tickets, orders, deliveries and targets that need a person.
type attentionSheet struct {
	Needs
	Questions []askedOrder
	Older     int64 // the seq below which further Questions are; 0 if there are none
	Causes    []stuckCause
	Targets   []acts.Target       // targets that are not being sent to
	Held      []orders.CauseSheet // held orders with an urgent cause
	Notices   []item
	Groups    []itemGroup
	Reasons   []page.Sentence
	Warnings  []page.Sentence
	Paused    bool // all relays
	Missing   []settings.MissingTarget
	Restored  *restoredSheet // nil unless a restore waits for its end

	DifferenceLists []differenceList

	RunGroups []waitingGroup

	ofServer       health.List
	pausedByGuards []string // the names of such Targets
}

// stuckCause is a cause of stuck tickets with its remedy.
type stuckCause struct {
	views.Cause
	Advice string             // see remedy
	Acts   []string           // the most helpful first
	Lines  []orders.OrderLine // of the newest tickets

	AtLeastOnce string // how to have such tickets sent again without a person, or ""
}

// itemGroup is the newest items of one kind.
type itemGroup struct {
	Kind  string
	N     int64 // listed or not
	Items []item
}

// isEmpty reports whether the page has nothing to list.
func (s *attentionSheet) isEmpty() bool {
	hasBanner := s.Paused || s.Restored != nil
	hasCounts := s.Asked != 0 || s.Runs != 0 || s.Differences != 0
	listed := len(s.Missing) + len(s.Causes) + len(s.Targets) + len(s.Groups) + len(s.Held) + len(s.Notices) + len(s.Reasons) + len(s.Warnings)
	return !hasBanner && !hasCounts && listed == 0
}

func (c *Pages) attention(v *page.Visit) error {
	var s attentionSheet
	below, err := page.Before(v)
	if err != nil {
		return err
	}
	s.ofServer = c.serverTroubles()
	err = v.View(func(tx *outbox.Tx) (err error) {
		return tx.Together(db.Into(&s.Paused, tx.Paused),
			func() error { return s.readTargets(tx, c) },
			func() error { return s.readAsked(v, tx, below) },
			func() error { return cmp.Or(s.readStuck(v, tx), s.readRestored(v, c, tx)) },
			func() (err error) { s.DifferenceLists, err = readDifferenceLists(tx); return err },
			func() error { return s.readOrders(v, tx) })
	})
	s.Paused = s.Paused && !c.DB.IsGrounded() // that is among the reasons
	s.Targets = slices.DeleteFunc(s.Targets, func(t acts.Target) bool { return t.State == outbox.TargetUp })
	if err != nil {
		return err
	}
	others := health.Gather(s.ofServer, s.troubles).Without(page.InOwnWords...)
	s.Reasons = v.Lang.TroubleSentences(others.AtLeast(health.Fault))
	s.Warnings = v.Lang.TroubleSentences(others.Below(health.Fault))
	return v.Show(http.StatusOK, "attention", page.Sheet{Live: true, Every: 30, Needs: s.badge(), Body: newAttentionView(v, &s)})
}

func (s *attentionSheet) readTargets(tx *outbox.Tx, c *Pages) (err error) {
	s.Targets, err = acts.Targets(tx, c.TargetNames)
	if err != nil {
		return err
	}
	s.pausedByGuards = nil
	for _, target := range s.Targets {
		byGuards, err := recovery.IsPausedByGuards(tx, target.Target)
		if err != nil {
			return err
		}
		if byGuards {
			s.pausedByGuards = append(s.pausedByGuards, target.Name)
		}
	}
	return nil
}

// readStuck reads the causes of stuck tickets, those of refunds first.
func (s *attentionSheet) readStuck(v *page.Visit, tx *outbox.Tx) error {
	causes, err := views.In(tx).Causes(page.MostCauses)
	causes = slices.DeleteFunc(causes, func(c views.Cause) bool { return c.Asked })
	slices.SortStableFunc(causes, func(a, b views.Cause) int {
		return orders.Rank(!outbox.IsRefund(a.EffectType)) - orders.Rank(!outbox.IsRefund(b.EffectType))
	})
	if err != nil {
		return err
	}
	s.Causes, err = outbox.Map(tx, causes, func(c views.Cause) (_ stuckCause, err error) {
		one := stuckCause{Cause: c}
		target, err := tx.Target(c.EffectType)
		if err != nil {
			return one, err
		}
		one.AtLeastOnce = tickets.AtLeastOnceAdvice(v.Lang, target, c.Status, c.Reason().Cause)
		one.Advice, one.Acts, err = allowedRemedy(tx, c, target.Delivery)
		if err != nil {
			return one, err
		}
		shown := c.Tickets[:min(len(c.Tickets), page.ShownLines)]
		one.Lines, err = outbox.Map(tx, shown, func(t views.OpenTicket) (orders.OrderLine, error) {
			return stuckLine(v, tx, t)
		})
		return one, err
	})
	return err
}

// stuckLine is the line of a stuck ticket. That of a step leads to its run.
func stuckLine(v *page.Visit, tx *outbox.Tx, t views.OpenTicket) (orders.OrderLine, error) {
	line, err := orders.LineOfTicket(v, tx, t.ID, t.OrderID, t.EffectType, t.Payload)
	if err != nil {
		return line, err
	}
	if !outbox.IsOwnEffect(t.EffectType) {
		return line, nil
	}
	run, err := runs.In(tx).RunOfTicket(t.ID)
	if errors.Is(err, outbox.ErrNotFound) {
		return line, nil
	}
	line.Link = page.RunPath(run.ID)
	line.Run = runpages.RunTitle(v.Lang, run)
	return line, err
}

// allowedRemedy is remedy without a retry that the order of a single refund would refuse, and without the discarding of a
// step in doubt, which its run would refuse.
func allowedRemedy(tx *outbox.Tx, c views.Cause, delivery outbox.DeliveryMode) (advice string, offered []string, err error) {
	advice, offered = remedy(c, delivery)
	if c.InDoubt && slices.Contains(offered, outbox.ActDiscard) {
		newest, err := tx.LightTicket(c.ID)
		if err != nil {
			return "", nil, err
		}
		if outbox.IsStepKey(newest.Key) {
			return "in_doubt", []string{outbox.ActResolve, outbox.ActRetry}, nil
		}
	}
	if !outbox.IsRefund(c.EffectType) || !slices.Contains(offered, outbox.ActRetry) {
		return advice, offered, nil
	}
	if len(c.Tickets) > 1 { // the confirmation sorts them
		return advice, offered, nil
	}
	allowed, err := shop.Operator(tx).TicketOffers(c.Tickets[0].ID)
	if slices.Contains(allowed, outbox.ActRetry) {
		return advice, offered, err
	}
	if advice != "no_gateway" { // that advice says what makes a retry possible
		advice = "check"
	}
	return advice, []string{outbox.ActSettle}, err
}

func cancellationAdvice(c views.Cause) string {
	if c.Reason().Cause.Args.Get("kind") == string(workflow.UntakenTooFar) {
		return "late_cancellation"
	}
	return "untaken_cancellation"
}

// remedy returns the advice for a cause, and the acts that can end it.
func remedy(c views.Cause, delivery outbox.DeliveryMode) (advice string, offered []string) {
	_, sold := till.NumberOf(c.OrderID)
	switch word := page.ReasonWord(c.Reason(), c.Stopped()); {
	case word == "unknown_type" && c.EffectState == outbox.EffectUntaken:
		return word, []string{outbox.ActRetry, outbox.ActDiscard}
	case word == "untaken" && c.EffectType == "comanda.cancel": // no money has come with it
		return cancellationAdvice(c), []string{outbox.ActDiscard}
	case word == "untaken":
		return word, []string{outbox.ActDiscard}
	case word == "blocked":
		return word, []string{outbox.ActRetry, outbox.ActResolve}
	case delivery == outbox.AtLeastOnce && !c.Happened:
		return "at_least_once", []string{outbox.ActRetry, outbox.ActDiscard}
	case c.Happened, c.EffectState == outbox.EffectInDoubt:
		return "in_doubt", []string{outbox.ActResolve}
	case c.EffectState == outbox.EffectPending:
		return "accepted", []string{outbox.ActResolve}
	case c.TakenBack:
		return "taken_back", []string{outbox.ActSettle}
	case sold && page.PartyOf(c.EffectType) == "warehouse":
		return "sale", []string{outbox.ActSettle, outbox.ActRetry}
	case outbox.IsOwnEffect(c.EffectType) && word == "stopped":
		return "check", []string{outbox.ActSettle, outbox.ActRetry, outbox.ActDiscard}
	case outbox.IsOwnEffect(c.EffectType):
		return "own", []string{outbox.ActRetry, outbox.ActDiscard, outbox.ActSettle}
	case slices.Contains([]string{"stopped", "already", "twice", "disputed"}, word):
		return "check", []string{outbox.ActSettle, outbox.ActRetry}
	case word == "no_gateway":
		return word, []string{outbox.ActSettle, outbox.ActRetry}
	case word == "stock" || word == "limit" || word == "garbled":
		return word, []string{outbox.ActRetry, outbox.ActSettle}
	case outbox.IsRefund(c.EffectType):
		return "refund", []string{outbox.ActRetry, outbox.ActSettle}
	}
	return "other", []string{outbox.ActRetry, outbox.ActSettle}
}

// readOrders reads the counts, and then held orders, notices and the items of each kind.
func (s *attentionSheet) readOrders(v *page.Visit, tx *outbox.Tx) (err error) {
	if s.Needs, err = readNeeds(tx); err != nil {
		return err
	}
	groups := slices.DeleteFunc([]itemGroup{{Kind: "refused", N: s.Refused}, {Kind: "differ", N: s.Differ}, {Kind: "aside", N: s.Aside}},
		func(g itemGroup) bool { return g.N == 0 })
	return tx.Together(
		func() error { return s.readHeld(tx) },
		func() error { return s.readWaitingRuns(tx) },
		func() (err error) { s.Notices, err = noticeItems(v, tx); return err },
		func() (err error) {
			s.Groups, err = outbox.Map(tx, groups, func(g itemGroup) (_ itemGroup, err error) {
				g.Items, err = readItems(v, tx, itemKinds[g.Kind], "", page.ShownItems)
				return g, err
			})
			return err
		})
}

func (s *attentionSheet) readHeld(tx *outbox.Tx) error {
	causes, err := orders.ReadCauses(tx)
	if err == nil {
		s.Held, err = outbox.Map(tx, orders.Urgent(causes), func(c orders.CauseSheet) (orders.CauseSheet, error) { err := c.ReadSums(tx); return c, err })
	}
	return err
}

package console

import (
	"encoding/json"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"comanda/handlers/acts"
	"comanda/store"
)

const (
	mostCauses  = 50
	mostRefused = 50
)

// attentionSheet lists the tickets, orders, deliveries and targets that need a person.
type attentionSheet struct {
	Causes   []store.Cause
	Targets  []acts.Target // targets that are not being sent to
	Differ   []differing
	Differs  int64 // the total, listed or not
	Refused  []store.RefusedBody
	Refusals int64
	Held     []causeSheet // held orders with an urgent cause
	Notices  []store.Sale
	Noticed  int64            // the total, listed or not
	Aside    []store.Delivery // deliveries that can't be used
	Asides   int64
	Reasons  []string
	Warnings []string
	Paused   bool // all relays
	Now      int64
}

// differing is an event that contradicts its order's standing decision.
type differing struct {
	store.Event
	Fields string
}

// Nothing reports whether the page is empty.
func (s *attentionSheet) Nothing() bool {
	return !s.Paused && len(s.Causes)+len(s.Targets)+len(s.Differ)+len(s.Refused)+len(s.Held)+len(s.Notices)+len(s.Aside)+len(s.Reasons)+len(s.Warnings) == 0
}

func (c *Console) attention(v *visit) error {
	var s attentionSheet
	s.Reasons, s.Warnings = c.ready()
	err := v.view(func(tx *store.Tx) (err error) {
		s.Now = tx.Now()
		if s.Paused, err = tx.Paused(); err != nil {
			return err
		}
		s.Paused = s.Paused && c.opt.DB.Grounded() == "" // that is among the reasons
		if s.Causes, err = tx.Causes(mostCauses); err != nil {
			return err
		}
		if s.Targets, err = acts.Targets(tx, c.opt.TargetNames); err != nil {
			return err
		}
		s.Targets = slices.DeleteFunc(s.Targets, func(t acts.Target) bool { return t.State == "up" })
		if err := s.readSales(tx); err != nil {
			return err
		}
		return s.readEvents(tx)
	})
	if err != nil {
		return err
	}
	return v.show(http.StatusOK, "attention", sheet{Live: true, Every: 30, Body: &s})
}

// readSales reads held orders, notices and deliveries that were set aside.
func (s *attentionSheet) readSales(tx *store.Tx) error {
	causes, err := readCauses(tx)
	if err != nil {
		return err
	}
	s.Held = urgent(causes)
	for i := range s.Held {
		if err := s.Held[i].readSums(tx); err != nil {
			return err
		}
	}
	if s.Notices, err = tx.Notices(0, mostRefused); err != nil {
		return err
	}
	if s.Noticed, err = tx.NoticeCount(); err != nil {
		return err
	}
	if s.Aside, err = tx.Deliveries("", store.DeliveryAside, 0, shownAside); err != nil {
		return err
	}
	s.Asides, err = tx.AsideCount()
	return err
}

func (s *attentionSheet) readEvents(tx *store.Tx) error {
	events, err := tx.DifferingEvents(0, mostRefused)
	if err != nil {
		return err
	}
	for _, e := range events {
		var fields []string
		_ = json.Unmarshal(e.Differs, &fields) // anything but a list leaves fields empty
		s.Differ = append(s.Differ, differing{e, strings.Join(fields, ", ")})
	}
	if s.Refused, err = tx.RefusedBodies(0, mostRefused); err != nil {
		return err
	}
	if s.Differs, err = tx.DifferingCount(); err != nil {
		return err
	}
	s.Refusals, err = tx.RefusedCount()
	return err
}

// dismissRefused is POST /refused/dismiss with the ids of refused bodies that a person has seen to.
func (c *Console) dismissRefused(v *visit) error {
	f, err := v.form()
	if err != nil {
		return err
	}
	ids := make([]int64, len(f["id"]))
	for i, text := range f["id"] {
		if ids[i], err = strconv.ParseInt(text, 10, 64); err != nil || i >= mostRefused {
			return refusal{http.StatusBadRequest, "error.form", ""}
		}
	}
	err = c.opt.DB.Update(v.Request().Context(), func(tx *store.Tx) error {
		for _, id := range ids {
			if err := tx.DismissRefused(id, v.who()); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return v.back("/attention")
}

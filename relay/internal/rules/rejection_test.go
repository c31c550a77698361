package rules

import (
	"testing"
	"time"

	"comanda/store/outbox"
)

func TestWhichRejectionEndsADoubt(t *testing.T) {
	type scene struct {
		Remote
		past  outbox.Past
		reply outbox.Reply
	}
	for name, c := range map[string]struct {
		change func(*scene)
		ends   bool
	}{
		"by the setting": {func(*scene) {}, true},
		"by the header":  {func(s *scene) { s.RemembersRefusals, s.reply.Replayed = false, true }, true},
		"of a function":  {func(s *scene) { s.Address, s.KeyTTL = outbox.InCode, 0 }, true},
		"without either": {func(s *scene) { s.RemembersRefusals = false }, false},
		"a stored 500": {func(s *scene) {
			s.reply = outbox.Reply{Evidence: outbox.Unknown, Status: 500, Replayed: true, Final: true}
		}, false},
		"after half of key-ttl": {func(s *scene) { s.past.FirstMS = s.past.KeyTTL / 2 }, false},
		"at an unproven age":    {func(s *scene) { s.past.Age = outbox.AgeLikely }, false},
		"after a restore":       {func(s *scene) { s.past.Presumed, s.past.AddedInGap = true, true }, false},
		"of a refund":           {func(s *scene) { s.Name, s.reply.Replayed = outbox.LedgerRefund, true }, false},
		"at-least-once":         {func(s *scene) { s.Delivery, s.past.Delivery = outbox.AtLeastOnce, outbox.AtLeastOnce }, false},
	} {
		s := scene{
			Remote: Remote{Name: "charge", KeyTTL: time.Hour, EffectPolicy: outbox.EffectPolicy{RemembersRefusals: true}},
			past:   outbox.Past{Unknown: 1, MayBeStored: true, KeyTTL: time.Hour.Milliseconds()},
			reply:  outbox.Reply{Evidence: outbox.Rejected, Status: 402, Final: true},
		}
		c.change(&s)
		v := s.Judge(outbox.Ticket{Key: "comanda.step:run:charge:0"}, s.past, s.Read(s.past, s.reply), time.Second, outbox.Blame{})
		if v.EndsDoubt != c.ends {
			t.Errorf("%s: the verdict is %+v", name, v)
		}
	}
}

package settings

import "comanda/handlers/setup"

// creditQuestion is the field by which a source's form asks about orders that are not paid. The answers that also refund
// paid orders stand apart.
type creditQuestion struct {
	Unpaid, Lesson []creditAnswer
	Required       bool
	RefundsPaid    bool // one of Lesson is chosen
	Unset          bool // the source has no line on credit, and so refunds paid orders
}

type creditAnswer struct {
	Value, Word      string
	Chosen, Required bool
}

// unpaidAnswers has the words of the choices that refund no paid order, by setup.Form.Unpaid.
var unpaidAnswers = map[string]map[string]string{
	"waits":    {"paid": "setting.choice.paid.waits", "trust": "setting.choice.trust.waits"},
	"declined": {"paid": "setting.choice.paid.declined", "trust": "setting.choice.trust.declined"},
	"never":    {"paid": "setting.choice.paid.never"},
}

// CreditQuestion sorts the choices of the field unknown.
func (s settingSheet) CreditQuestion(f settingField) creditQuestion {
	q := creditQuestion{Required: f.Required, Unset: s.Exists && f.Value == ""}
	for _, choice := range f.Choices {
		answer := creditAnswer{Value: choice, Word: "setting.choice." + choice, Chosen: choice == f.Value, Required: f.Required}
		if setup.RefundsPaid(choice) {
			q.Lesson = append(q.Lesson, answer)
			q.RefundsPaid = q.RefundsPaid || answer.Chosen
			continue
		}
		answer.Word = unpaidAnswers[s.Unpaid][choice]
		q.Unpaid = append(q.Unpaid, answer)
	}
	return q
}

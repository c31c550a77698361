package tickets

import (
	"slices"

	"comanda/handlers/console/internal/page"
	"comanda/store/doctor"
)

// WithoutShop returns the answers as an outbox without a shop sees them. A check that has found something stays.
func (a Answers) WithoutShop() *Answers {
	a.Asked = slices.DeleteFunc(slices.Clone(a.Asked), func(asked doctor.Asked) bool { return asked.OnlyForShop() })
	a.Doctor = slices.DeleteFunc(slices.Clone(a.Doctor), doctor.Check.OnlyForShop)
	for i, c := range a.Doctor {
		if c.Code == "disk_space" && c.Level == doctor.LevelWarning { // its detail is a trouble, which the first page retells
			a.Doctor[i].Detail = ""
		}
	}
	return &a
}

// AdviceWithoutShop has, by the code of a check, what an outbox without a shop reads in place of the doctor's detail. Those
// details tell a shop's owner about refunds, which no sentence for every use could do as well.
func AdviceWithoutShop(l *page.Language, hold string) map[string]string {
	advice := map[string]string{"damage": l.Say("outbox_trouble.damaged"), "epoch": l.Say("restored.advice")}
	if hold != "" {
		advice["machine"] = l.Say("hold.is." + hold)
	}
	return advice
}

package shop

import (
	"slices"

	"comanda/store/outbox"
)

// An owner confirms that paid orders are to be refunded for a credit limit. A rule is a text that changes with the settings
// that it stands for.

// ConfirmedRefunds lists the rules whose confirmation stands.
func (tx *Tx) ConfirmedRefunds() (rules []string, err error) {
	acts, err := tx.ActsOf(setUpSubject, outbox.LogRefundsConfirmed, outbox.LogRefundsLapsed)
	if err != nil {
		return nil, err
	}
	for _, act := range acts {
		rule := act.Args.Get("rule")
		rules = slices.DeleteFunc(rules, func(known string) bool { return known == rule })
		if act.Code == outbox.LogRefundsConfirmed {
			rules = append(rules, rule)
		}
	}
	return rules, nil
}

// ConfirmRefunds notes an owner's confirmation of a rule. A repeat logs nothing.
func (tx *Tx) ConfirmRefunds(rule, who string) error {
	confirmed, err := tx.ConfirmedRefunds()
	if err != nil {
		return err
	}
	if slices.Contains(confirmed, rule) {
		return nil
	}
	return tx.logRule(outbox.LogRefundsConfirmed, rule, who)
}

// LapseRefunds ends the confirmation of each rule that is no longer in force, so that the owner is asked again if it comes back.
func (tx *Tx) LapseRefunds(inForce []string) error {
	confirmed, err := tx.ConfirmedRefunds()
	if err != nil {
		return err
	}
	for _, rule := range confirmed {
		if slices.Contains(inForce, rule) {
			continue
		}
		if err := tx.logRule(outbox.LogRefundsLapsed, rule, "start"); err != nil {
			return err
		}
	}
	return nil
}

func (tx *Tx) logRule(code outbox.ActionCode, rule, who string) error {
	return tx.LogAct(outbox.OperatorAction{Who: who, Code: code, Subject: setUpSubject, Detail: rule, Args: outbox.NewArgs("rule", rule)})
}

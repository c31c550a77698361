package book

// Copies lists the reports that were taken for another refund by their amount alone. A person can part each of them.
func (s Statement) Copies() []News {
	var all []News
	for _, r := range s.work.entries {
		if r.host == nil {
			continue
		}
		host := r.last()
		all = append(all, News{Refund: r.ID, Teller: r.Movements[0].Teller, Amount: r.Amount, At: r.At, Reference: r.Reference, CopyOf: host.ID, CopyOfAt: host.At})
	}
	return all
}

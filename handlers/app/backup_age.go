package app

import (
	"time"

	"comanda/handlers/ops/metrics"
	"comanda/handlers/ops/whole"
	"comanda/store/outbox"
)

// newestBackup is metrics.Options.Backup. Unlike the console, it also counts a backup on the database's own disk.
func (a *Appliance) newestBackup(tx *outbox.Tx) (*metrics.Backup, error) {
	s := a.server
	if s == nil || s.keeper == nil {
		return nil, nil
	}
	status, err := s.keeper.Status(tx)
	if err != nil {
		return nil, err
	}
	all := []whole.Newest{status.Newest, {At: s.backups.State().Last.MadeAt}}
	if status.WrittenAt > 0 {
		all = append(all, whole.Newest{At: time.UnixMilli(status.WrittenAt)})
	}
	if s.uploader.IsSetUp() {
		bucket, err := s.uploader.Status(tx)
		if err != nil {
			return nil, err
		}
		all = append(all, bucket.Newest)
	}
	backup := &metrics.Backup{}
	for _, one := range all {
		if one.At.IsZero() {
			continue
		}
		age := one.Age(time.UnixMilli(tx.Now()))
		if !backup.Exists || age < backup.Age {
			backup.Age = age
		}
		backup.Exists = true
		backup.IsCurrent = backup.IsCurrent || one.Current
	}
	return backup, nil
}

package restore

import (
	"cmp"
	"encoding/json"
	"reflect"
	"slices"

	"comanda/store/backup"
	"comanda/store/outbox"
)

// InheritLineage tells a file of the lost one whose place it has taken. A new file becomes an interim shop, over which the
// lost one's backups can be restored. A restored file learns of the interim shops since its backup, if it is of that lineage.
// A repeat changes nothing.
func (tx *Tx) InheritLineage(lost backup.Lineage, who string) error {
	epoch, err := tx.Epoch()
	if err != nil {
		return err
	}
	own, err := backup.In(tx.outboxTx).Lineage()
	if err != nil {
		return err
	}
	lost = backup.AsLost(lost)
	files := append(lost.Former, lost.Own)
	if epoch.Number == 0 {
		return tx.addFormer(own, files, true, who)
	}
	if !slices.ContainsFunc(files, own.Own.Is) {
		return nil
	}
	// The restore knew better of the files that it could read.
	news := slices.DeleteFunc(files, func(f backup.ShopFile) bool { return slices.ContainsFunc(own.Former, f.Is) })
	return tx.addFormer(own, news, false, who)
}

// KeepLineage is backup.Above.KeepLineage.
func KeepLineage(outboxTx *outbox.Tx, replaced backup.Lineage, who string) error {
	own, err := backup.In(outboxTx).Lineage()
	if err != nil {
		return err
	}
	known := slices.IndexFunc(own.Former, replaced.Own.Is)
	if known >= 0 && replaced.Own.Unsettled { // it has run since the backup, so it may have sent further requests
		own.Former[known].Unsettled = false
	}
	if known >= 0 && replaced.Own.Unread { // and so are its orders
		if err := outbox.NoteUnnamedOrders(outboxTx, who); err != nil {
			return err
		}
	}
	return In(outboxTx).addFormer(own, append(slices.Clone(replaced.Former), replaced.Own), false, who)
}

// addFormer records files in the lineage of this one, which is new or else was just restored.
func (tx *Tx) addFormer(before backup.Lineage, files []backup.ShopFile, isNew bool, who string) error {
	former := slices.Clone(before.Former)
	var sentUnderOtherName, hadUnknownOrders bool
	for _, f := range files {
		isUnknown := f.Shop == "" && f.MadeAt == 0 && len(f.Keys) == 0
		if isUnknown || f.Is(before.Own) {
			continue
		}
		i := slices.IndexFunc(former, f.Is)
		if i < 0 {
			i = len(former)
			former = append(former, backup.ShopFile{Shop: f.Shop, MadeAt: f.MadeAt, Unread: f.Unread})
			hadUnknownOrders = hadUnknownOrders || f.Unread // a file that this one knows was dealt with then
		}
		if f.Unsettled && !former[i].Unsettled && f.Shop != before.Own.Shop {
			sentUnderOtherName = true
		}
		former[i] = merged(former[i], f)
		if err := tx.reserveSeries(f.Series); err != nil {
			return err
		}
	}
	if reflect.DeepEqual(former, before.Former) {
		return nil
	}
	text, _ := json.Marshal(backup.Lineage{Own: backup.ShopFile{Interim: isNew || before.Own.Interim}, Former: former}) // its fields always can be
	err := tx.LogAct(outbox.OperatorAction{Who: who, Code: backup.LogLineage, Action: "former files noted", Subject: backup.LineageSubject,
		Args: outbox.NewArgs(backup.ArgLineage, string(text))})
	if err != nil {
		return err
	}
	if isNew {
		return nil
	}
	if hadUnknownOrders {
		if err := outbox.NoteUnnamedOrders(tx.outboxTx, who); err != nil {
			return err
		}
	}
	if !sentUnderOtherName {
		return nil
	}
	// No lookup under this file's keys would find those requests. After a change of name, each ticket of the gap needs a person.
	return outbox.LogAs(tx.outboxTx, who, outbox.LogShopNamed, "", before.Own.Shop)
}

// merged joins two records of one file.
func merged(old, newer backup.ShopFile) backup.ShopFile {
	old.Keys = union(old.Keys, newer.Keys)
	old.Series = union(old.Series, newer.Series)
	old.Interim = old.Interim || newer.Interim
	old.KeptAs = cmp.Or(newer.KeptAs, old.KeptAs)
	old.Unsettled = old.Unsettled || newer.Unsettled
	return old
}

func union(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

// No epoch has a negative number, so no till numbers in such a series, and none draws it again.
const sqlReserveSeries = `INSERT INTO till_series (epoch, series) SELECT (SELECT coalesce(min(epoch), 0) - 1 FROM till_series WHERE epoch < 0), $1
	WHERE NOT EXISTS (SELECT 1 FROM till_series WHERE series = $1)`

func (tx *Tx) reserveSeries(all []string) error {
	for _, series := range all {
		if _, err := tx.sql.Exec(sqlReserveSeries, series); err != nil {
			return err
		}
	}
	return nil
}

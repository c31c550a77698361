package restore

import (
	"context"
	"errors"
	"maps"
	"slices"

	"comanda/schema/till"
	"comanda/store/backup"
	"comanda/store/login"
	"comanda/store/outbox"
)

// A restore brings back a shop's data, and not its keys of yesterday. Each user and each token stays as the replaced file
// had it. The backup's stands only where that file can't be read, or is the older of the two in that very point.

// KeepAccess is backup.Above.KeepAccess.
func KeepAccess(ctx context.Context, outboxTx *outbox.Tx, replaced string, interim bool, v backup.Visitor, who string) (backup.Access, error) {
	k := &accessKeeper{tx: In(outboxTx), logins: login.In(outboxTx), who: who, interim: interim}
	if err := k.read(ctx, replaced); err != nil {
		return k.kept, err
	}
	steps := []func() error{k.keepUsers, k.keepTokens, k.keepBoxes, k.keepTillAccess, k.keepKey, k.keepLocalLogin, k.keepClosed, k.endSessions, k.noteRevived}
	for _, step := range steps {
		if err := step(); err != nil {
			return k.kept, err
		}
	}
	return k.kept, k.letIn(v)
}

// accessKeeper changes the restored file through package login, so its log tells of each change as of any other.
type accessKeeper struct {
	tx       *Tx
	logins   *login.Tx
	who      string
	interim  bool // the replaced file was begun anew since the backup
	backup   keyring
	replaced keyring
	kept     backup.Access
}

func (k *accessKeeper) read(ctx context.Context, replaced string) (err error) {
	k.backup, err = readKeyring(func(text string, row func(scan func(...any) error) error) error { return k.tx.sql.Each(text, nil, row) })
	if err != nil {
		return err
	}
	k.replaced = readReplacedKeyring(ctx, replaced)
	if k.interim { // it began empty, so only its log tells that it lacks a name on purpose
		k.replaced.users.whole = false
		k.replaced.tokens.whole = false
		k.replaced.boxes.whole = false
	}
	return nil
}

// backupIsNewer reports whether the backup has a change of a subject that the replaced file has never seen, as when an
// older backup was restored first. Times are compared only then, since a box's clock may be wrong.
func (k *accessKeeper) backupIsNewer(subject string) bool {
	ours, theirs := k.backup.changes[subject], k.replaced.changes[subject]
	if k.interim || !k.replaced.hasLog || len(ours) == 0 {
		return false
	}
	last := ours[len(ours)-1]
	if slices.Contains(theirs, last) {
		return false
	}
	return len(theirs) == 0 || last.at > theirs[len(theirs)-1].at
}

// merge returns the users or the tokens as they are to be, and the names of those that only the backup vouches for.
func merge[T comparable](k *accessKeeper, kind string, ours, theirs table[T]) (all map[string]T, revived []string) {
	all = map[string]T{}
	for _, name := range namesOf(ours.rows, theirs.rows) {
		subject := kind + " " + name
		old, inBackup := ours.rows[name]
		now, inReplaced := theirs.rows[name]
		known := inReplaced || theirs.whole || k.replaced.endedAfter(subject, k.backup)
		stays := known && !k.backupIsNewer(subject)
		switch {
		case stays && inReplaced:
			all[name] = now
		case !stays && inBackup:
			all[name] = old
			revived = append(revived, name)
		}
	}
	return all, revived
}

func namesOf[T any](a, b map[string]T) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(slices.Collect(maps.Keys(a)), slices.Collect(maps.Keys(b))))))
}

// ownersOf lists the users who may operate, by name.
func ownersOf(users map[string]user) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(users)), func(name string) bool { return users[name].role != login.RoleOperate })
}

func (k *accessKeeper) keepUsers() error {
	before := k.backup.users.rows
	after, revived := merge(k, "account", k.backup.users, k.replaced.users)
	if len(ownersOf(after)) == 0 { // nobody could enter from another machine
		for _, name := range ownersOf(before) {
			after[name] = before[name]
			revived = append(revived, name)
		}
	}
	k.kept.Users = revived
	// Owners come first, since no step may leave a cashier without one.
	owners := ownersOf(after)
	others := slices.DeleteFunc(namesOf(before, after), func(name string) bool { return slices.Contains(owners, name) })
	for _, name := range slices.Concat(owners, others) {
		if err := k.changeUser(name, before[name], after[name]); err != nil {
			return err
		}
	}
	return nil
}

// changeUser takes the zero value for a user who does not exist.
func (k *accessKeeper) changeUser(name string, before, after user) (err error) {
	if before == after {
		return nil
	}
	k.kept.Changes++
	switch {
	case after == user{}:
		_, err = k.logins.RemoveAccount(name, k.who)
	case after.password == before.password && after.limits == before.limits:
		err = k.logins.SetRole(name, after.role, k.who)
	default:
		limits, _ := login.ReadLimits(after.limits) // readKeyring has checked them
		err = k.logins.PutAccount(login.Account{Name: name, Role: after.role, Password: after.password, Limits: limits}, k.who)
	}
	return err
}

func (k *accessKeeper) keepTokens() error {
	before := k.backup.tokens.rows
	after, revived := merge(k, "token", k.backup.tokens, k.replaced.tokens)
	k.kept.Tokens = revived
	for _, name := range namesOf(before, after) {
		if before[name] == after[name] {
			continue
		}
		k.kept.Changes++
		if _, err := k.logins.RevokeToken(name, k.who); err != nil {
			return err
		}
		t, exists := after[name]
		if !exists {
			continue
		}
		limits, _ := login.ReadLimits(t.limits) // readKeyring has checked them
		_, err := k.logins.PutToken(login.Token{Name: name, Role: t.role, HoldRefunds: t.holdsRefunds, Limits: limits}, t.secret, k.who)
		if errors.Is(err, login.ErrNoOwner) { // a cashier's, and the replaced file's users can't be read
			_, err = k.logins.RevokeToken(name, k.who)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// keepTillAccess gives each user and token the PIN, the wrong tries and the rights that it has in the file that vouches for it.
// A restore must not lift a limit or a lock.
func (k *accessKeeper) keepTillAccess() error {
	var all []till.Cashier
	for _, name := range namesOf(k.backup.users.rows, k.replaced.users.rows) {
		all = append(all, till.Cashier{Name: name})
	}
	for _, name := range namesOf(k.backup.tokens.rows, k.replaced.tokens.rows) {
		all = append(all, till.Cashier{Name: name, IsToken: true})
	}
	for _, c := range all {
		revived := k.kept.Users
		if c.IsToken {
			revived = k.kept.Tokens
		}
		if slices.Contains(revived, c.Name) {
			continue
		}
		want, isKnown := k.replaced.tillAccess[c]
		if !isKnown { // the backup's limits are better than none
			want = login.TillAccess{Rights: k.backup.tillAccess[c].Rights}
		}
		changed, err := login.CarryTillAccess(k.logins, c, want, k.who)
		if err != nil {
			return err
		}
		if changed {
			k.kept.Changes++
		}
	}
	return nil
}

// keepKey goes on with the newer recovery key, or further backups would open with one that the owner has given up.
func (k *accessKeeper) keepKey() error {
	theirs := k.replaced.changes[keySubject]
	if len(theirs) == 0 || k.backupIsNewer(keySubject) {
		return nil
	}
	key := theirs[len(theirs)-1]
	isKey := func(c change) bool { return c.detail == key.detail }
	if slices.ContainsFunc(k.backup.changes[keySubject], isKey) {
		return nil
	}
	k.kept.NewerKey = true
	return k.tx.LogAct(outbox.OperatorAction{Who: k.who, Code: keyMade, Action: key.action, Subject: keySubject, Detail: key.detail})
}

// keepLocalLogin goes on with the newer choice, or an old backup would let a proxy's visitors in without a login.
func (k *accessKeeper) keepLocalLogin() error {
	theirs := k.replaced.changes[login.LocalLoginSubject]
	if len(theirs) == 0 || k.backupIsNewer(login.LocalLoginSubject) {
		return nil
	}
	choice := theirs[len(theirs)-1].detail
	ours, err := k.logins.LocalLogin()
	if err != nil {
		return err
	}
	if ours.Choice == choice {
		return nil
	}
	if choice != login.LocalLoginOptional { // also if the line is damaged
		choice = login.LocalLoginRequired
	}
	k.kept.Changes++
	return k.logins.ChooseLocalLogin(choice, k.who)
}

// keepClosed keeps a backup from before the first user or token from opening localhost. Only a replaced file that was read
// can tell that there has been none.
func (k *accessKeeper) keepClosed() error {
	if k.replaced.hasLog && !k.replaced.hadSecret() {
		return nil
	}
	return k.logins.CloseLocalhost(k.who)
}

// endSessions ends the backup's logins that the replaced file does not have: any of them may have been ended on purpose.
func (k *accessKeeper) endSessions() error {
	for secret, id := range k.backup.sessions {
		if _, goesOn := k.replaced.sessions[secret]; goesOn {
			continue
		}
		if _, err := k.logins.EndSession(id, "", k.who, "session ended"); err != nil {
			return err
		}
	}
	return nil
}

// letIn logs the visitor in. One who came by the code has the login of the backup's owner, which must not return with them.
func (k *accessKeeper) letIn(v backup.Visitor) error {
	if v.Account == "" {
		return nil
	}
	accounts, err := k.logins.Accounts()
	if err != nil {
		return err
	}
	users := map[string]user{}
	for _, a := range accounts {
		users[a.Name] = user{role: a.Role, password: a.Password}
	}
	isOfBackup := k.backup.users.rows[v.Account] == user{role: login.RoleOperate, password: v.Password}
	if isOfBackup {
		if users[v.Account].role != login.RoleOperate {
			v.Account = ownersOf(users)[0] // keepUsers has left one
		}
		v.Password = users[v.Account].password
	}
	return k.logins.LetIn(login.NewSession(v))
}

func (k *accessKeeper) noteRevived() error {
	if len(k.kept.Users)+len(k.kept.Tokens) == 0 {
		return nil
	}
	return k.tx.noteInEpoch(k.who, logAccessOfBackup, "access as in the backup", "")
}

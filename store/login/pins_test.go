package login

import (
	"crypto/sha256"
	"testing"
	"time"

	"comanda/schema/till"
)

const somePIN = "$argon2id$pin"

// newStaffFile has the owners ana and rosa and the cashiers eva and luis, each with a PIN. ana is logged in under the key "k".
func newStaffFile(t *testing.T) *doorFile {
	f := newDoorFile(t)
	for _, user := range [][2]string{{"ana", RoleOperate}, {"rosa", RoleOperate}, {"eva", RoleCashier}, {"luis", RoleCashier}} {
		f.update(func(tx *Tx) error { return tx.SetAccount(user[0], user[1], somePassword, "test") })
		f.update(setPIN(user[0]))
	}
	f.login("ana", "k")
	return f
}

func setPIN(user string) func(*Tx) error {
	return func(tx *Tx) error {
		_, err := tx.SetPIN(user, somePIN, "test")
		return err
	}
}

func setRole(user, role string) func(*Tx) error {
	return func(tx *Tx) error { return tx.SetRole(user, role, "test") }
}

func setPassword(user, role string) func(*Tx) error {
	return func(tx *Tx) error { return tx.SetAccount(user, role, somePassword, "test") }
}

func remove(user string) func(*Tx) error {
	return func(tx *Tx) error {
		_, err := tx.RemoveAccount(user, "test")
		return err
	}
}

// charge is a wrong try, unless it is used afterwards.
func (f *doorFile) charge(user string) (try PINTry) {
	f.Helper()
	f.update(func(tx *Tx) (err error) {
		try, err = tx.ChargePIN(user, false)
		return err
	})
	return try
}

func (f *doorFile) switchTo(right PINTry, from, to string) (switched bool) {
	f.Helper()
	f.update(func(tx *Tx) (err error) {
		switched, err = tx.SwitchSession(sha256.Sum256([]byte(from)), sha256.Sum256([]byte(to)), right, "test")
		return err
	})
	return switched
}

var evasSale = Approval{Kind: till.Sale, ActID: "cart", Digest: "d", Cashier: "eva"}

func (f *doorFile) approve(owner string) {
	f.Helper()
	right := f.charge(owner)
	f.update(func(tx *Tx) error {
		_, err := tx.Approve(evasSale, right)
		return err
	})
}

// approver returns the approver of evasSale, or the code of its refusal.
func (f *doorFile) approver() (said string) {
	f.Helper()
	f.update(func(tx *Tx) error {
		approver, refused, err := ApproverOf(tx, evasSale)
		said = approver + string(refused)
		return err
	})
	return said
}

func TestWrongTriesLockAPIN(t *testing.T) {
	f := newStaffFile(t)
	for left := int64(pinTries - 1); left >= 0; left-- {
		if try := f.charge("ana"); try.Hash != somePIN || try.Left != left {
			t.Fatalf("%+v, want %d tries left", try, left)
		}
		f.approve("rosa") // another's right PIN gives nothing back
	}
	f.boot = "b2"
	f.wall = f.wall.AddDate(1, 0, 0)
	f.reopen()
	f.login("ana", "k")
	if try := f.charge("ana"); !try.IsLocked || try.Hash != "" {
		t.Fatalf("after a reboot, a year and a login: %+v", try)
	}
	f.update(setPIN("ana"))
	if try := f.charge("ana"); try.Left != pinTries-1 {
		t.Errorf("a new PIN: %+v", try)
	}
}

func TestRightTriesForgiveOnlyRareErrors(t *testing.T) {
	for rightBetween, wantLock := range map[int]bool{1: true, wrongPenalty: false} {
		f := newStaffFile(t)
		isLocked := false
		for range pinTries + 2 {
			isLocked = f.charge("ana").IsLocked
			for range rightBetween {
				f.approve("ana")
			}
		}
		if isLocked != wantLock {
			t.Errorf("with %d right tries after each wrong one, locked is %t", rightBetween, isLocked)
		}
	}
}

func TestSwitchedSessionEndsWithItsLogin(t *testing.T) {
	f := newStaffFile(t)
	for f.up+SessionIdle < SessionLife {
		f.up += SessionIdle - time.Minute
		f.use("k")
	}
	if !f.switchTo(f.charge("rosa"), "k", "k2") || f.lives("k") {
		t.Fatal("the key was not replaced")
	}
	if s, _ := f.session("k2"); s.Account != "rosa" || s.Role != RoleCashier {
		t.Errorf("an owner's PIN opens %+v", s)
	}
	f.up = SessionLife
	if f.lives("k2") || f.switchTo(f.charge("eva"), "k2", "k3") {
		t.Error("it outlives the login")
	}
}

func TestSwitchChecksAgainAfterTheHash(t *testing.T) {
	for name, meanwhile := range map[string]func(*Tx) error{
		"the session may only view": setRole("ana", RoleView),
		"the PIN is gone":           setPassword("eva", RoleCashier),
	} {
		f := newStaffFile(t)
		right := f.charge("eva")
		f.update(meanwhile)
		if f.switchTo(right, "k", "k2") || f.lives("k2") {
			t.Errorf("%s, and it switches", name)
		}
	}
}

// ana has logged in, luis and then eva have taken the till, and rosa has approved a sale.
func TestWhatAChangeOfAUserEnds(t *testing.T) {
	for name, c := range map[string]struct {
		change            func(*Tx) error
		session, approval bool
		losesPIN          string
	}{
		"eva's PIN":       {setPIN("eva"), false, true, ""},
		"eva's password":  {setPassword("eva", RoleCashier), false, true, "eva"},
		"eva's role":      {setRole("eva", RoleOperate), false, true, "eva"},
		"eva's removal":   {remove("eva"), false, true, "eva"},
		"ana's PIN":       {setPIN("ana"), true, true, ""},
		"ana's password":  {setPassword("ana", RoleOperate), false, true, "ana"},
		"ana's role":      {setRole("ana", RoleView), false, true, "ana"},
		"ana's removal":   {remove("ana"), false, true, "ana"},
		"luis's removal":  {remove("luis"), true, true, "luis"},
		"rosa's PIN":      {setPIN("rosa"), true, false, ""},
		"rosa's password": {setPassword("rosa", RoleOperate), true, false, "rosa"},
		"rosa's role":     {setRole("rosa", RoleCashier), true, false, "rosa"},
	} {
		f := newStaffFile(t)
		f.switchTo(f.charge("luis"), "k", "k2")
		f.switchTo(f.charge("eva"), "k2", "k3")
		f.approve("rosa")
		f.update(c.change)
		if f.lives("k3") != c.session || (f.approver() == "rosa") != c.approval {
			t.Errorf("after %s the session lives: %t, and the approval is %s", name, f.lives("k3"), f.approver())
		}
		if c.losesPIN != "" && f.charge(c.losesPIN).Hash != "" {
			t.Errorf("the PIN outlasts %s", name)
		}
	}
}

func TestApprovalExpires(t *testing.T) {
	f := newStaffFile(t)
	f.approve("ana")
	f.up += approvalLife - time.Millisecond
	inTime := f.approver()
	f.up += time.Millisecond
	late := f.approver()
	f.approve("rosa")
	again := f.approver()
	f.boot = "b2"
	f.reopen()
	const expired = string(till.ApprovalExpired)
	if inTime != "ana" || late != expired || again != "rosa" || f.approver() != expired {
		t.Errorf("in time %s, late %s, approved again %s, after a reboot %s", inTime, late, again, f.approver())
	}
}

package whole

import (
	"cmp"
	"context"
	"errors"

	"comanda/handlers/ops/drives"
	"comanda/schema/translate"
)

// mountFaults name the causes for which a stick is not mounted, for an alert.
var mountFaults = map[drives.Refusal]error{
	drives.Absent:     ErrStickGone,
	drives.Full:       ErrStickFull,
	drives.InFstab:    translate.Errorf("the stick is plugged in, but /etc/fstab names it: remove that line, and choose the stick again"),
	drives.InUse:      translate.Errorf("another program on the box is using the stick: close it, or unplug the stick and plug it in again"),
	drives.Duplicate:  translate.Errorf("two sticks that are plugged in can't be told apart: unplug one of them"),
	drives.ReadOnly:   translate.Errorf("the stick is write-protected: slide its switch and plug it in again, or take another"),
	drives.Failed:     translate.Errorf("the stick is plugged in, but could not be opened: have it checked, or take another"),
	drives.NoResponse: translate.Errorf("comanda-mounter, which opens the stick, does not respond: restart the box"),
}

func mountFault(refusal drives.Refusal) error {
	return cmp.Or(mountFaults[refusal], mountFaults[drives.Failed])
}

// mount has the mounter mount the drive of a folder, if that is one of its folders and is missing. The error names its
// cause. It also counts as ErrStickGone, so the schedule asks again every minute.
func (k *Keeper) mount(ctx context.Context, dir string) error {
	if exists(dir) { // a stop needs no mounter then
		return nil
	}
	err := k.mounter.Mount(ctx, dir)
	if err == nil {
		return nil
	}
	refusal, _ := errors.AsType[drives.Refusal](err)
	return stickFailure{Kind: "gone", Text: mountFault(refusal).Error(), Refusal: refusal}
}

// unmountUnchosen gives the drives of folders back to the desktop, except for the drive that is chosen now.
func (k *Keeper) unmountUnchosen(ctx context.Context, dirs ...string) {
	now, err := k.record(ctx)
	if err != nil {
		return
	}
	for _, dir := range dirs {
		if k.mounter.IDOf(dir) != k.mounter.IDOf(now.Stick.Detail) {
			_ = k.mounter.Unmount(ctx, dir) // or it stays mounted until it is pulled out
		}
	}
}

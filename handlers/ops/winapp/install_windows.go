package winapp

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/windows"

	"comanda/handlers/text/terminal"
	"comanda/store/db"
	"comanda/store/platform"
)

// Install makes a shop start at boot from a copy of this program, and returns when it runs. It upgrades an installed service.
func Install(ctx context.Context, opt InstallOptions) (Result, error) {
	before, err := controlManager{}.query()
	if err != nil {
		return Result{}, err
	}
	s, err := chooseShop(opt.DB, before)
	if err != nil {
		return Result{}, err
	}
	if !isElevated() { // the advice names the shop, since the administrator may be another user
		return Result{}, needsAdministrator("install --db " + terminal.QuoteForPowerShell(s.db))
	}
	next, err := planService(s, before)
	if err != nil {
		return Result{}, err
	}
	named, err := opt.ReadSettings(next.shop.db)
	if err != nil {
		return Result{}, err
	}
	if before == nil {
		if err := checkContents(next.shop, named); err != nil {
			return Result{}, err
		}
	}
	result := Result{Program: next.program, DB: next.shop.db, Log: next.shop.log(), Notes: notesOnPaths(next.shop, named)}
	isNew := !next.shop.exists()
	result.URL, err = install(ctx, next, before)
	if err != nil {
		return result, err
	}
	if isNew {
		result.Notes = append(result.Notes, "This is a new shop. If you have one elsewhere, run `comanda service remove`, and install again with --db.")
	}
	result.Notes = append(result.Notes, notesOnFolder(next)...)
	if err := addFirewallRule(next.program); err != nil {
		result.Notes = append(result.Notes, fmt.Sprintf("The firewall took no rule (%v). To sell from other devices, allow %s in it.", err, next.program))
		return result, nil
	}
	result.Notes = append(result.Notes, "The firewall admits other devices only from this subnet, and only if Windows has the network marked as Private.")
	return result, nil
}

// notesOnFolder tells who else can change the shop, and a program in it that an administrator might run again.
func notesOnFolder(s service) (notes []string) {
	folder := s.shop.folder()
	mode, fix, _ := platform.Exposure(folder) // unknown rights are no cause for a note
	if mode&0o022 != 0 {
		notes = append(notes, fmt.Sprintf("Other users of this PC can write to %s. To end that, %s.", folder, fix))
	}
	own, _ := os.Executable() // the installation has copied it
	if isWithin(own, folder) {
		notes = append(notes, fmt.Sprintf("The service can write to the shop's folder, so keep no program there. Delete %s, and use %s.", own, s.program))
	}
	return notes
}

func needsAdministrator(command string) error {
	return fmt.Errorf("this takes an administrator: right-click PowerShell, choose \"Run as administrator\", and run: %s service %s",
		ownProgram(), command)
}

// ownProgram names this program for a PowerShell in any directory.
func ownProgram() string {
	program, err := os.Executable()
	if err != nil {
		return "comanda"
	}
	return "& " + terminal.QuoteForPowerShell(program)
}

func chooseShop(database string, installed *service) (shop, error) {
	switch {
	case db.IsURL(database):
		return shop{}, errors.New("the service runs a shop on a file, not on PostgreSQL")
	case database != "":
		path, err := filepath.Abs(database)
		return shop{db: path}, err
	case installed != nil:
		return installed.shop, nil
	}
	return findOwnShop(desktopAppData)
}

// planService makes the shop's folder if there is none, and checks that the service may have it.
func planService(s shop, before *service) (service, error) {
	s, err := realShop(s)
	if err != nil {
		return service{}, err
	}
	if before != nil && !strings.EqualFold(before.shop.db, s.db) {
		return service{}, fmt.Errorf("the service runs the shop %s: to change to %s, run `comanda service remove` first", before.shop.db, s.db)
	}
	var system []string
	for _, id := range []*windows.KNOWNFOLDERID{windows.FOLDERID_ProgramFiles, windows.FOLDERID_ProgramFilesX86, windows.FOLDERID_Windows} {
		folder, err := windows.KnownFolderPath(id, windows.KF_FLAG_DONT_VERIFY)
		if err != nil {
			return service{}, fmt.Errorf("find the system's folders: %w", err)
		}
		system = append(system, folder)
	}
	programFiles := system[0]
	return service{program: filepath.Join(programFiles, "comanda", "comanda.exe"), shop: s}, checkPlace(s.folder(), system)
}

// realShop refuses a path that leads elsewhere. A service lacks a user's drive letters, and a user's junction could make the
// administrator give away a folder of another program.
func realShop(s shop) (shop, error) {
	onShare := fmt.Errorf("%s is on a network share or a device: give a path on a disk of this PC", s.db)
	if strings.HasPrefix(s.db, `\\`) {
		return s, onShare
	}
	if info, err := os.Lstat(s.db); err == nil && !info.Mode().IsRegular() {
		return s, fmt.Errorf("%s is a folder or a link: name the database itself with --db", s.db)
	}
	if err := s.makeFolder(); err != nil {
		return s, err
	}
	folder, err := platform.StoredPath(s.folder())
	if err != nil {
		return s, err
	}
	if strings.HasPrefix(folder, `\\`) {
		return s, onShare
	}
	if !strings.EqualFold(folder, s.folder()) {
		return s, fmt.Errorf("%s leads to %s: if the service should get that folder, name the database in it with --db", s.folder(), folder)
	}
	return shop{db: filepath.Join(folder, filepath.Base(s.db))}, nil
}

// notesOnPaths tells of the paths outside the shop's folder. They are not granted, since the service can edit its settings.
func notesOnPaths(s shop, named []string) (notes []string) {
	for _, path := range named {
		if !isWithin(path, s.folder()) {
			notes = append(notes, fmt.Sprintf("The settings name %s. Copy it into the shop's folder, or see that %s may use it.", path, serviceAccount))
		}
	}
	return notes
}

// install returns the URL of the running service. before is nil unless it is an upgrade.
func install(ctx context.Context, next service, before *service) (address string, err error) {
	release, err := pinFolder(next.shop)
	if err != nil {
		return "", err
	}
	defer release()
	lock := next.shop.windowLock()
	free, err := lock.TryLock()
	if err != nil {
		return "", err
	}
	if !free {
		return "", fmt.Errorf("comanda has %s open in another window: close that window, and install again", next.shop.db)
	}
	defer lock.Close()
	own, err := os.Executable()
	if err != nil {
		return "", err
	}
	program := &programCopy{from: own, to: next.program}
	defer program.cleanUp()

	undoing := context.WithoutCancel(ctx) // Ctrl-C is a reason to roll back
	folder := step{do: func() error { return makeProgramFolder(next) }}
	grant := step{do: func() error { return grantShop(next.shop) }}
	registration := step{do: func() error { return register(next) }}
	var stopOld step
	if before == nil {
		folder.undo = func() error {
			tidyProgramFolder(next)
			return nil
		}
		grant.undo = func() error { return revokeShop(next.shop) }
		registration.undo = unregister
	} else if before.state != stopped {
		stopOld.do = func() error { return stopService(ctx) }
		stopOld.undo = func() error {
			_, err := startService(undoing, controlManager{})
			return err
		}
	}
	start := step{
		do: func() (err error) {
			// A restart that was queued after a crash may have started the old program meanwhile.
			if err := stopService(ctx); err != nil {
				return err
			}
			// Ctrl-C does not roll back from here on, since the old program would refuse a migrated database.
			address, err = startService(undoing, controlManager{})
			return err
		},
		undo: func() error { return stopService(undoing) },
	}
	err = runSteps([]step{
		folder,
		{do: program.prepare},
		stopOld,
		{do: program.swap, undo: program.swapBack},
		grant,
		{do: next.shop.makeSettings}, // after the grant, so that they admit the service and the owner
		registration,
		start,
	})
	return address, err
}

func makeProgramFolder(s service) error {
	folder := filepath.Dir(s.program)
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return err
	}
	if err := reserveForAdministrators(folder, "FRFX"); err != nil {
		return err
	}
	if !mayExist(s.addressFile()) {
		if err := writeAddress(s.addressFile(), ""); err != nil {
			return err
		}
	}
	return reserveForAdministrators(s.addressFile(), "FRFW")
}

// tidyProgramFolder removes what an installation has put beside the program, and the folder if that leaves it empty.
func tidyProgramFolder(s service) {
	(&programCopy{to: s.program}).cleanUp()
	_ = platform.Remove(s.addressFile())
	_ = os.Remove(filepath.Dir(s.program))
}

// Remove stops and removes the service. The shop's files stay.
func Remove(ctx context.Context) (Result, error) {
	s, err := controlManager{}.query()
	if err != nil {
		return Result{}, err
	}
	if s == nil {
		return Result{}, errors.New("the service is not installed")
	}
	if !isElevated() {
		return Result{}, needsAdministrator("remove")
	}
	if err := stopService(ctx); err != nil {
		return Result{}, err
	}
	if err := unregister(); err != nil {
		return Result{}, fmt.Errorf("remove the service: %w", err)
	}
	removeFirewallRule()
	result := Result{Program: s.program, DB: s.shop.db, Log: s.shop.log()}
	if err := revokeShop(s.shop); err != nil {
		result.Notes = append(result.Notes, fmt.Sprintf("Some files still name the service's account (%v).", err))
	}
	_ = platform.Remove(s.program) // it may be the one that runs this command
	if mayExist(s.program) {
		result.Notes = append(result.Notes, fmt.Sprintf("%s is in use, so it stays. You can delete it later.", s.program))
	}
	tidyProgramFolder(*s)
	return result, nil
}

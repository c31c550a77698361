package winapp

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"

	"golang.org/x/sys/windows"
)

// aclEdit returns the new access list of a file or folder.
type aclEdit func(acl, path string, isFolder bool) string

// grantShop lets the service use the shop's folder. It goes file by file, because private files inherit nothing.
func grantShop(s shop) error {
	owner, err := ownerOf(s)
	if err != nil {
		return err
	}
	return editTree(s.folder(), func(acl, path string, isFolder bool) string { return withService(acl, path, isFolder, owner) })
}

func revokeShop(s shop) error {
	return editTree(s.folder(), func(acl, _ string, _ bool) string { return withoutService(acl) })
}

// editTree edits a folder, given by its real path, and all that is in it. WalkDir enters no link or junction.
func editTree(root string, edit aclEdit) error {
	return filepath.WalkDir(root, func(path string, _ fs.DirEntry, err error) error {
		if err == nil {
			err = editACL(root, path, edit)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("change the access list of %s: %w", path, err)
		}
		return nil
	})
}

func editACL(root, path string, edit aclEdit) error {
	const (
		access = windows.READ_CONTROL | windows.WRITE_DAC | windows.FILE_READ_ATTRIBUTES
		share  = windows.FILE_SHARE_READ | windows.FILE_SHARE_WRITE | windows.FILE_SHARE_DELETE
		flags  = windows.FILE_FLAG_BACKUP_SEMANTICS | windows.FILE_FLAG_OPEN_REPARSE_POINT
	)
	handle, err := windows.CreateFile(windows.StringToUTF16Ptr(path), access, share, nil, windows.OPEN_EXISTING, flags, 0)
	if err != nil {
		return err
	}
	defer windows.CloseHandle(handle)
	var info windows.ByHandleFileInformation
	if err := windows.GetFileInformationByHandle(handle, &info); err != nil {
		return err
	}
	opened, err := pathOf(handle)
	if err != nil {
		return err
	}
	// A link, or a folder that became one during the walk, would have the administrator give away a file elsewhere.
	isLink := info.FileAttributes&windows.FILE_ATTRIBUTE_REPARSE_POINT != 0 || info.NumberOfLinks > 1
	if isLink || !isWithin(opened, root) {
		return nil
	}
	before, err := windows.GetSecurityInfo(handle, windows.SE_FILE_OBJECT, windows.DACL_SECURITY_INFORMATION)
	if err != nil {
		return err
	}
	if acl, _, _ := before.DACL(); acl == nil { // as on FAT, where every account has access
		return nil
	}
	isFolder := info.FileAttributes&windows.FILE_ATTRIBUTE_DIRECTORY != 0
	_, entries, found := strings.Cut(before.String(), "D:") // Windows may put the owner and the group before it
	if !found {
		return errors.New("its access list can't be read")
	}
	return replaceACL(handle, edit("D:"+entries, path, isFolder))
}

// pinFolder keeps a file of the shop open until release is called. Meanwhile no folder above it can be renamed, and so none
// can be exchanged for a junction that would lead the administrator's writes elsewhere.
func pinFolder(s shop) (release func(), err error) {
	const share = windows.FILE_SHARE_READ | windows.FILE_SHARE_WRITE
	path := s.windowLock().Path()
	handle, err := windows.CreateFile(windows.StringToUTF16Ptr(path), windows.GENERIC_READ, share, nil, windows.OPEN_ALWAYS,
		windows.FILE_FLAG_OPEN_REPARSE_POINT, 0)
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", path, err)
	}
	release = func() { _ = windows.CloseHandle(handle) }
	var info windows.ByHandleFileInformation
	opened, err := pathOf(handle)
	if err := errors.Join(err, windows.GetFileInformationByHandle(handle, &info)); err != nil {
		release()
		return nil, fmt.Errorf("examine %s: %w", path, err)
	}
	if info.FileAttributes&windows.FILE_ATTRIBUTE_REPARSE_POINT != 0 || !strings.EqualFold(opened, path) {
		release()
		return nil, fmt.Errorf("%s is a link, or lies behind one: %s", path, moveAdvice)
	}
	return release, nil
}

func pathOf(handle windows.Handle) (string, error) {
	name := make([]uint16, windows.MAX_LONG_PATH)
	_, err := windows.GetFinalPathNameByHandle(handle, &name[0], uint32(len(name)), 0)
	return strings.TrimPrefix(windows.UTF16ToString(name), `\\?\`), err
}

// replaceACL changes one object alone. SetSecurityInfo would pass a folder's entries on to the hard links in it.
func replaceACL(handle windows.Handle, acl string) error {
	descriptor, err := windows.SecurityDescriptorFromString(acl)
	if err != nil {
		return err
	}
	control, _, err := descriptor.Control()
	if err != nil {
		return err
	}
	if control&windows.SE_DACL_AUTO_INHERITED != 0 { // Windows drops this flag unless the other comes with it
		if err := descriptor.SetControl(windows.SE_DACL_AUTO_INHERIT_REQ, windows.SE_DACL_AUTO_INHERIT_REQ); err != nil {
			return err
		}
	}
	return windows.SetKernelObjectSecurity(handle, windows.DACL_SECURITY_INFORMATION, descriptor)
}

// reserveForAdministrators lets only administrators and the system change a file, or a folder and what is in it. The service
// gets serviceRights, in SDDL, and other users may read.
func reserveForAdministrators(path, serviceRights string) error {
	descriptor, err := windows.SecurityDescriptorFromString("O:BAD:P(A;OICI;FA;;;SY)(A;OICI;FA;;;BA)(A;OICI;FRFX;;;BU)" +
		"(A;OICI;" + serviceRights + ";;;" + serviceSID(serviceName) + ")")
	if err != nil {
		return err
	}
	owner, _, err := descriptor.Owner()
	if err != nil {
		return err
	}
	acl, _, err := descriptor.DACL()
	if err != nil {
		return err
	}
	const parts = windows.OWNER_SECURITY_INFORMATION | windows.DACL_SECURITY_INFORMATION | windows.PROTECTED_DACL_SECURITY_INFORMATION
	if err := windows.SetNamedSecurityInfo(path, windows.SE_FILE_OBJECT, parts, owner, nil, acl, nil); err != nil {
		return fmt.Errorf("set the access list of %s: %w", path, err)
	}
	return nil
}

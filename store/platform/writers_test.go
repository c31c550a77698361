package platform

import "testing"

func TestOtherWriters(t *testing.T) {
	const (
		ana, bob, service = 1000, 1001, 990
		passwd            = "# accounts\nroot:x:0:0::/:\nana:x:1000:1000::/:\nbob:x:1001:100::/:\ncomanda:x:990:985::/:\n"
		groups            = "root:x:0:\nana:x:1000:\nusers:x:100:\ncomanda:x:985:\ndev:x:50:ana,bob\nsolo:x:51:ana,root\nldap:x:52:eve\nstaff:*:20:root\n"
	)
	for name, c := range map[string]struct {
		file fileRights
		self int
		want string
	}{
		"a shared group that only reads": {fileRights{0o644, ana, 50, nil}, ana, ""},
		"everybody":                      {fileRights{0o646, ana, ana, []string{"ext4", ""}}, ana, "everybody"},
		"a private group":                {fileRights{0o664, ana, ana, nil}, service, ""},
		"the service's group":            {fileRights{0o660, 0, 985, nil}, service, ""},
		"the owner and root":             {fileRights{0o660, ana, 51, nil}, ana, ""},
		"a listed member":                {fileRights{0o664, ana, 50, nil}, ana, "bob of the group dev"},
		"a primary member":               {fileRights{0o664, ana, 100, nil}, ana, "bob of the group users"},
		"a member from a directory":      {fileRights{0o664, ana, 52, nil}, ana, "eve of the group ldap"},
		"a private group of the host":    {fileRights{0o664, 2000, 2000, nil}, service, ""},
		"an unknown group":               {fileRights{0o664, bob, 3000, nil}, bob, "the group 3000, whose members are not known,"},
		"macOS":                          {fileRights{0o664, 501, 20, nil}, 501, "the group staff, whose members are not known,"},
		"FAT":                            {fileRights{0o777, 0, 0, []string{"FAT", ""}}, ana, ""},
		"a shared folder":                {fileRights{0o777, 0, 0, []string{"type 0x1021997", "9P"}}, ana, ""},
		"NFS, which has modes":           {fileRights{0o666, ana, ana, []string{"type 0x6969", "NFS"}}, ana, "everybody"},
	} {
		if got := c.file.otherWriters(c.self, passwd, groups); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

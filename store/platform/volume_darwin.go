package platform

import "golang.org/x/sys/unix"

func volumeFrom(st *unix.Statfs_t) volume {
	device := unix.ByteSliceToString(st.Mntfromname[:])
	point := unix.ByteSliceToString(st.Mntonname[:])
	return macVolume(device, point, unix.ByteSliceToString(st.Fstypename[:]), st.Flags)
}

func volumeOf(path string) (volume, error) {
	var st unix.Statfs_t
	if err := unix.Statfs(path, &st); err != nil {
		return volume{}, err
	}
	return volumeFrom(&st), nil
}

// usageOf leaves the number of files out. APFS has no limit, and FAT reports that of its root folder.
func usageOf(dir string) (Usage, error) {
	var st unix.Statfs_t
	if err := unix.Statfs(dir, &st); err != nil {
		return Usage{}, err
	}
	block := uint64(st.Bsize)
	return Usage{Free: st.Bavail * block, Used: (st.Blocks - st.Bfree) * block, Total: st.Blocks * block, Filesystem: volumeFrom(&st).filesystem}, nil
}

func networkFilesystem(dir string) string {
	v, _ := volumeOf(dir) // an unknown one is not remote
	if !v.remote {
		return ""
	}
	return v.filesystem
}

func mountedAlone(string) bool { return false }

func sameDisk(a, b string) bool { return sameDiskBy(volumeOf, a, b) }

func removableDisks(beside string) []string {
	// MNT_NOWAIT asks no filesystem, so one that hangs holds nothing up.
	count, err := unix.Getfsstat(nil, unix.MNT_NOWAIT)
	if err != nil {
		return nil
	}
	mounts := make([]unix.Statfs_t, count)
	count, err = unix.Getfsstat(mounts, unix.MNT_NOWAIT)
	if err != nil {
		return nil
	}
	var all []volume
	for i := range min(count, len(mounts)) {
		all = append(all, volumeFrom(&mounts[i]))
	}
	system, _ := volumeOf("/")
	own, err := volumeOf(beside)
	if err != nil {
		own = system
	}
	return backupVolumes(all, own, system)
}

// Package drives is the service's way to USB drives on an installed Linux box. The service has no privilege and sees no
// block device, so it asks the program in the folder mounter, which runs as root behind a Unix socket. A connection
// carries one Request and one Response, as JSON.
//
// The mounter remembers no choice. The service asks again whenever the folder of its drive is missing, which covers
// replugging and a reboot alike. Of a drive the service gets only Folder.
//
// # What was tried
//
// USB sticks were tried only as disk images on Debian 12: ext4, and exFAT through FUSE. Real USB, FAT, the kernel's own exFAT,
// a real desktop and Raspberry Pi OS were not.
//
// # Kinds of drive
//
//   - comanda sees only the folder comanda-backups, and never offers the disk that the box runs from. A drive that was missing
//     is opened within a minute.
//   - FAT or exFAT: It works, and the box's desktop can't open it while it is chosen. FAT takes no backup larger than 4 GB.
//   - ext4: It works. comanda becomes the owner of that folder and of its backups.
//   - NTFS, another format, or none: The page says so. Format it as exFAT on a computer, which erases it. comanda formats
//     nothing.
//   - write-protected: It takes no backup. You can restore from it, but with ext4 you may have to lift the protection first.
//   - a clone of another that is plugged in: Unplug one of the two.
//   - named in /etc/fstab: That line counts. Remove it and choose the stick again, so that replugging works too.
//   - comanda-mounter mounts the chosen drive under /run/media/comanda, and logs to the journal. The service can ask for that
//     folder of any drive on the list, unless you mask comanda-mounter.socket. Without that program, the page offers the drives
//     that are mounted under /media or /mnt on Linux, and those that are plugged in on Windows and macOS.
package drives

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
//   - FAT and exFAT work, and the box's desktop can't open the chosen drive. FAT takes no backup larger than 4 GB.
//   - On ext4, comanda becomes the owner of comanda-backups and of its backups.
//   - A drive with another format, or none, must be formatted as exFAT on a computer, which erases it. comanda formats nothing.
//   - A write-protected drive takes no backup. You can restore from it, but with ext4 you may have to lift the protection first.
//   - If a drive and its clone are both plugged in, unplug one.
//   - A drive's line in /etc/fstab takes precedence. Remove it and choose the stick again, so that replugging works too.
//   - comanda-mounter mounts the chosen drive under /run/media/comanda, and logs to the journal. The service can ask for that
//     folder of any drive on the list, unless you mask comanda-mounter.socket. Without that program, "Backups" offers the drives
//     that are mounted under /media or /mnt on Linux, and those that are plugged in on Windows and macOS.
package drives

//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// machine reads the system's disks, mount table and fstab. It changes nothing.
type machine struct {
	root      string                                // "" outside tests
	probe     func(device string) map[string]string // blkid's tags; none without a file system
	isClaimed func(device string) bool
}

func thisMachine() machine { return machine{probe: probe, isClaimed: isClaimed} }

func (m machine) path(name string) string { return m.root + name }

// attribute reads a file of sysfs. It is "" if that is missing.
func (m machine) attribute(sysDir, name string) string {
	text, err := os.ReadFile(m.path(sysDir + "/" + name))
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(text))
}

// mountEntry is a line of proc_pid_mountinfo(5).
type mountEntry struct{ number, point, source string }

func (m machine) mounts() (all []mountEntry, err error) {
	text, err := os.ReadFile(m.path("/proc/self/mountinfo"))
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(string(text)) {
		// Only a space separates: a desktop's mount point is a label, which may hold other white space.
		before, after, _ := strings.Cut(line, " - ")
		head := strings.Split(before, " ")
		tail := strings.Split(after, " ")
		if len(head) < 5 || len(tail) < 2 {
			return nil, fmt.Errorf("the mount table has the line %q", line)
		}
		all = append(all, mountEntry{number: head[2], point: unescape(head[4], octalEscape), source: unescape(tail[1], octalEscape)})
	}
	return all, nil
}

// fstabSources returns the first field of each line of fstab, with links to devices resolved.
func (m machine) fstabSources() (sources []string, err error) {
	text, err := os.ReadFile(m.path("/etc/fstab"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(string(text)) {
		fields := strings.Fields(line)
		if len(fields) < 2 || strings.HasPrefix(fields[0], "#") {
			continue
		}
		// Debian's installer leaves such a line for the stick that it ran from. It would bar every later stick.
		isNoAuto := len(fields) > 3 && slices.Contains(strings.Split(fields[3], ","), "noauto")
		if isNoAuto && strings.HasPrefix(fields[0], "/dev/sd") && strings.HasPrefix(fields[1], "/media/") {
			continue
		}
		sources = append(sources, m.resolve(unescape(fields[0], octalEscape)))
	}
	return sources, nil
}

// resolve turns a link such as /dev/disk/by-id/NAME into its device, and returns anything else as it is.
func (m machine) resolve(source string) string {
	if !strings.HasPrefix(source, "/dev/") {
		return source
	}
	device, err := filepath.EvalSymlinks(m.path(source))
	if err != nil {
		return source
	}
	return "/dev/" + filepath.Base(device)
}

var (
	octalEscape = regexp.MustCompile(`\\[0-3][0-7]{2}`)
	hexEscape   = regexp.MustCompile(`\\x[0-9a-fA-F]{2}`)
)

func unescape(text string, escape *regexp.Regexp) string {
	return escape.ReplaceAllStringFunc(text, func(code string) string {
		char, _ := strconv.Unquote(`"` + code + `"`) // both kinds are Go's too
		return char
	})
}

// probe reads the device itself, since blkid's cache may describe the drive that had this name before.
func probe(device string) map[string]string {
	out, err := command("blkid", "--probe", "--output", "udev", device)
	if err != nil {
		return nil // it has found nothing, or more than one file system
	}
	return parseTags(out)
}

func parseTags(text string) map[string]string {
	tags := map[string]string{}
	for line := range strings.Lines(text) {
		name, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "=")
		tags[name] = unescape(value, hexEscape)
	}
	return tags
}

// isClaimed reports whether the kernel has given a device to a file system or to another exclusive user: see O_EXCL in
// open(2). A device that can't be asked counts as claimed.
func isClaimed(device string) bool {
	file, err := os.OpenFile(device, os.O_RDONLY|os.O_EXCL|unix.O_NONBLOCK, 0)
	if err != nil {
		return true
	}
	_ = file.Close() // nothing was written
	return false
}

const commandTimeout = 25 * time.Second

func command(name string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
	defer cancel()
	var complaint strings.Builder
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Stderr = &complaint
	cmd.WaitDelay = time.Second
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w: %s", name, err, strings.TrimSpace(complaint.String()))
	}
	return string(out), nil
}

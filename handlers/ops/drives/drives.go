package drives

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"path"
	"strings"
	"time"
)

// The places that the units in .ci/package name too.
const (
	Socket = "/run/comanda-mounter.sock"
	// Root has a folder for each mounted drive, named by its ID. It is in memory, so a drive can be mounted when the box's
	// own disk is full or read-only, and no backup can land on that disk in place of a drive.
	Root = "/run/media/comanda"
)

// Folder is the folder on a drive that holds its backups.
const Folder = "comanda-backups"

// Drive is a file system on a USB disk, or a USB disk without one that can be used.
type Drive struct {
	ID            string   `json:"id"`    // the file system's UUID; "" if its kind is not supported
	Label         string   `json:"label"` // untrusted text
	Bytes         int64    `json:"bytes"`
	FileSystem    string   `json:"file_system"` // as people call it; "" if there is none
	IsReadOnly    bool     `json:"read_only"`
	DesktopMounts []string `json:"desktop_mounts"`
	Refusal       Refusal  `json:"refusal"` // "" if it can be mounted
}

// Refusal is the reason why a drive is not mounted.
type Refusal string

// The refusals. They are stored, so their values stay.
const (
	Absent      Refusal = "absent"      // it is not plugged in
	Unformatted Refusal = "unformatted" // it has no file system
	Unsupported Refusal = "unsupported" // it has another than FAT, exFAT or ext2 to ext4
	InFstab     Refusal = "in_fstab"    // the administrator mounts it
	InUse       Refusal = "in_use"      // a program keeps it open, or the system has mounted its disk
	Duplicate   Refusal = "duplicate"   // another drive has the same ID
	ReadOnly    Refusal = "read_only"   // it would take a write to let the service in
	Full        Refusal = "full"        // it has no room for Folder
	Failed      Refusal = "failed"      // the mounter's log says why
	NoResponse  Refusal = "no_response" // the mounter is missing, masked or hanging
)

func (r Refusal) Error() string { return "the drive was not mounted: " + string(r) }

// The operations of a Request.
const (
	OpList    = "list"
	OpMount   = "mount"
	OpUnmount = "unmount"
)

// Request is all that the service can tell the mounter. It names no path, device, option or user.
type Request struct {
	Op string `json:"op"`
	ID string `json:"id,omitempty"`
}

// Response answers a Request.
type Response struct {
	Drives  []Drive `json:"drives,omitempty"`
	Refusal Refusal `json:"refusal,omitempty"`
}

const (
	listTimeout  = 10 * time.Second // a page waits for it, and a sleeping hard disk must spin up
	mountTimeout = 30 * time.Second // ext4 may replay its journal
)

// Client talks to the mounter. The zero value talks to that of an installed box.
type Client struct{ Socket, Root string }

// Path is the folder in which the Folder of a drive appears.
func (c Client) Path(id string) string { return path.Join(cmp.Or(c.Root, Root), id) }

// IDOf returns the ID of the drive on which a path lies, or "" for a path that is not the mounter's.
func (c Client) IDOf(file string) string {
	below, isBelow := strings.CutPrefix(path.Clean(file), c.Path("")+"/")
	if !isBelow {
		return ""
	}
	id, _, _ := strings.Cut(below, "/")
	return id
}

// List returns the drives that are plugged in. It mounts none. It fails on a machine without a mounter.
func (c Client) List(ctx context.Context) ([]Drive, error) {
	response, err := c.call(ctx, Request{Op: OpList}, listTimeout)
	return response.Drives, err
}

// Mount mounts the drive on which a path lies, unless it is mounted already. It does nothing for a path that is not the
// mounter's. The error has a Refusal.
func (c Client) Mount(ctx context.Context, file string) error { return c.change(ctx, OpMount, file) }

// Unmount undoes Mount, so that a desktop can have the drive again.
func (c Client) Unmount(ctx context.Context, file string) error {
	return c.change(ctx, OpUnmount, file)
}

func (c Client) change(ctx context.Context, op, file string) error {
	id := c.IDOf(file)
	if id == "" {
		return nil
	}
	_, err := c.call(ctx, Request{Op: op, ID: id}, mountTimeout)
	return err
}

func (c Client) call(ctx context.Context, request Request, timeout time.Duration) (Response, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var dialer net.Dialer
	conn, err := dialer.DialContext(ctx, "unix", cmp.Or(c.Socket, Socket))
	if err != nil {
		return Response{}, fmt.Errorf("%w: reach the mounter: %w", NoResponse, err)
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() }) // that ends a read that waits
	defer stop()
	if err := json.NewEncoder(conn).Encode(request); err != nil {
		return Response{}, fmt.Errorf("%w: ask the mounter: %w", NoResponse, err)
	}
	var response Response
	if err := json.NewDecoder(conn).Decode(&response); err != nil {
		return Response{}, fmt.Errorf("%w: read the mounter's response: %w", NoResponse, cmp.Or(ctx.Err(), err))
	}
	if response.Refusal != "" {
		return Response{}, response.Refusal
	}
	return response, nil
}

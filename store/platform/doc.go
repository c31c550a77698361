// Package platform has everything in the store that depends on the operating system: the identity of files, locks, access
// rights, volumes, the boot clock and the machine's id.
//
// Each topic has a file without a build constraint, which documents its functions and has the logic that needs no system
// call. So the rules of Windows and macOS are tested on every system. The calls are in the topic's files for Linux, macOS
// (darwin) and Windows, or in one for Unix where the first two agree. unsupported.go lets the BSDs build.
//
// A fact that the system does not give is reported as unknown, never guessed. Callers then take the safe side, and the
// doctor says so.
package platform

// Package winapp runs a shop on Windows without a terminal: in the window of a double click, or as a service, which it also
// installs. The rules are in files without a build constraint, so that they are tested on every system.
//
// Invariants, and the tests that hold them:
//
//   - beside an installed service a double click never serves a shop: TestClickBesideAService
//   - a shop has one window at most: TestSecondClick
//   - the service gets no folder that has other uses: TestSharedFoldersAreRefused
//   - an installation that fails is rolled back: TestStepsAreRolledBack
//
// # For administrators
//
//   - If you close the window, a refund that is being sent gets three seconds, and after that it is left to the next start.
//   - The log is comanda.db.log. At 10 MiB the log replaces comanda.db.log.1.
//   - The program is copied to C:\Program Files\comanda, where only administrators can change it. The service runs as NT
//     SERVICE\comanda, which is no administrator. It gets access to the shop's folder, so comanda refuses a folder with other
//     uses, such as the Desktop or Downloads. Keep secrets and certificates in the shop's folder. The service restarts five seconds
//     after a crash, and after it has hung for a minute. After a wrong setting it stays stopped, and the log's last line says
//     why. Without the service, a double click looks only beside the program, in its working directory and in %LOCALAPPDATA%\comanda.
//   - A double click opens a comanda.db beside the program. If that file is lost but its settings remain, comanda stays with
//     that shop.
//   - In a terminal, and under the Task Scheduler, comanda behaves as on Linux: it uses comanda.db in the current directory,
//     and opens no browser. comanda refuses a database on a network share, and warns of one in a folder that OneDrive syncs.
package winapp

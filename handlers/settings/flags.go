package settings

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"comanda/handlers/settings/config"
	"comanda/store/appdb"
	"comanda/store/db"
)

// FileFlags name the database and the settings file.
type FileFlags struct {
	DB string `name:"db" default:"comanda.db" placeholder:"FILE" help:"The database. Give a file, or a postgres:// address."`
	ConfigFlag
}

// ConfigFlag names the settings file. It is read before the other flags have their values.
type ConfigFlag struct {
	Config string `name:"config" placeholder:"FILE" help:"The settings file, such as comanda.toml. Without this flag, comanda looks beside the database: app.toml for app.db."`
}

type relayFlags struct {
	Schedule string         `default:"@every 10s" placeholder:"SPEC" help:"How often the relay checks for tickets when nothing wakes it: a cron spec, or @every DURATION."`
	Batch    int            `default:"100" placeholder:"N" help:"How many tickets a relay claims at once, 1 to 10000."`
	Lease    time.Duration  `default:"2m" placeholder:"DURATION" help:"How long a claim lasts, 100ms to 24h."`
	Workers  int            `default:"4" placeholder:"N" help:"How many built-in effects without a URL run at the same time, 1 to 256."`
	StopWait *time.Duration `placeholder:"DURATION" help:"How long a stop waits for a send that is under way before it cuts the send off, 100ms to 24h. Without it, that is 8s, and 25s for a request that can't be repeated."`
	AppDB    string         `name:"app-db" placeholder:"FILE" help:"Your application's own SQLite file. comanda only reads its table comanda_outbox, and sends each row as a ticket."`
	remoteFlags
	HomeConfig
}

// ServeFlags are the flags of `comanda serve`, without --db and --config. Call AddTargets before they are parsed.
type ServeFlags struct {
	Addr string `default:"127.0.0.1:8080" placeholder:"HOST:PORT" help:"Where to listen."`
	SetupFlag
	wireFlags
	relayFlags
	Credit  creditFlags  `embed:"" prefix:"credit-" group:"Credit"`
	Webhook webhookFlags `embed:"" prefix:"webhook-" group:"Webhooks"`
	Backup  BackupConfig `embed:"" prefix:"backup-" group:"Backups"`
	sourceFlag
	originFlags
	NoRelay           bool   `help:"Only take requests, and leave the tickets to a separate comanda relay."`
	NoOrders          bool   `group:"Webhooks" help:"Close /webhooks/orders. Named sources keep their addresses."`
	Zone              string `placeholder:"ZONE" help:"The time zone of pages, reports and schedules. Give a name such as America/Mexico_City. Without this flag it is the machine's."`
	AdminPasswordFile string `group:"Operators" placeholder:"FILE" help:"A file with the password of the user admin. It is read at the start and whenever it changes. Without it, add users with comanda passwd."`
	LoginFlag
	Insecure bool `group:"Operators" help:"Accept other machines although there is no user. They can't open the console. Unless /webhooks/orders has a secret, they can send orders without a token, whose real refunds need attention."`
	logFlags
}

// RelayFlags are the same of `comanda relay`.
type RelayFlags struct {
	relayFlags
	logFlags
}

// Checked is the meaning of the flags and of the file, which may be nil, with all their faults. No file but those that
// they name is opened.
func (f *ServeFlags) Checked(db string, file *config.File) (ServeConfig, error) {
	c := ServeConfig{
		DB: db, Addr: cmp.Or(f.SetupAddr, f.Addr), ByCode: f.SetupAddr != "", Schedule: f.Schedule, Batch: f.Batch, Lease: f.Lease, Workers: f.Workers,
		StopWait: f.stopWait(), NoRelay: f.NoRelay, Insecure: f.Insecure, RequireLogin: f.RequireLogin, LoginOptional: f.LoginFlag.isGiven && !f.RequireLogin, AdminPasswordFile: f.AdminPasswordFile,
		Log: f.logFlags.config(), Home: f.HomeConfig, AppDB: f.AppDB,
	}
	var wrong [9]error
	wrong[0] = f.check()
	c.Zone, wrong[1] = ReadZone(f.Zone)
	c.TLS, wrong[2] = f.TLSFlags.Files()
	c.Hosts, wrong[3] = f.hosts()
	c.Remote, wrong[4] = f.remoteFlags.config(file, f.Lease)
	c.Credit, wrong[5] = f.Credit.config()
	c.Webhooks, wrong[6] = f.webhooks()
	wrong[7] = c.addFile(file)
	c.Backup, wrong[8] = f.Backup.checked()
	return c, errors.Join(append(wrong[:], f.checkDatabase(db, f.Backup))...)
}

// Checked is the meaning of the flags and of the file, which may be nil.
func (f *RelayFlags) Checked(db string, file *config.File) (RelayConfig, error) {
	if err := errors.Join(f.check(), f.checkDatabase(db, BackupConfig{})); err != nil {
		return RelayConfig{}, err
	}
	remote, err := f.remoteFlags.config(file, f.Lease)
	return RelayConfig{
		DB: db, Schedule: f.Schedule, Batch: f.Batch, Lease: f.Lease, Workers: f.Workers, StopWait: f.stopWait(),
		Remote: remote, Home: f.HomeConfig, Log: f.logFlags.config(), AppDB: f.AppDB,
	}, err
}

func (c *ServeFlags) webhooks() (w WebhookConfig, err error) {
	f := c.Webhook
	w = WebhookConfig{Addr: f.Addr, Window: f.Window, Concurrency: f.Concurrency}
	w.NoOrders = c.NoOrders
	if c.NoOrders && f.SecretFile != "" {
		return w, Usage(errors.New("--no-orders closes /webhooks/orders, and --webhook-secret-file opens it to signed orders: give only one"))
	}
	if f.Window != 0 && (f.Window < time.Second || f.Window > 24*time.Hour) {
		return w, Usage(fmt.Errorf("--webhook-window must be between 1s and 24h, or 0, not %s", f.Window))
	}
	if f.Concurrency < 1 || f.Concurrency > 1024 {
		return w, Usage(fmt.Errorf("--webhook-concurrency must be between 1 and 1024, not %d", f.Concurrency))
	}
	if w.Rate, err = parseRate(f.Rate); err != nil {
		return w, Usage(fmt.Errorf("--webhook-rate %q %w", f.Rate, err))
	}
	if f.SecretFile != "" {
		w.Senders = append(w.Senders, SenderConfig{Flag: "--webhook-secret-file", SecretFile: f.SecretFile})
	}
	if w.AllowOrigins, err = c.origins(); err != nil {
		return w, err
	}
	if w.Senders, err = withSources(w.Senders, c.Source); err != nil {
		return w, Usage(err)
	}
	return w, w.checkAddr(cmp.Or(c.SetupAddr, c.Addr))
}

// The bounds of the settings.
const (
	maxBatch   = 10_000
	maxWorkers = 256
	minLease   = 100 * time.Millisecond
	maxLease   = 24 * time.Hour
)

// stopWait is 0 unless it is set.
func (f relayFlags) stopWait() time.Duration {
	if f.StopWait == nil {
		return 0
	}
	return *f.StopWait
}

func (f relayFlags) check() error {
	if f.Batch < 1 || f.Batch > maxBatch {
		return Usage(fmt.Errorf("--batch must be between 1 and %d, not %d", maxBatch, f.Batch))
	}
	if f.Workers < 1 || f.Workers > maxWorkers {
		return Usage(fmt.Errorf("--workers must be between 1 and %d, not %d", maxWorkers, f.Workers))
	}
	if f.Lease < minLease || f.Lease > maxLease {
		return Usage(fmt.Errorf("--lease must be between %s and %s, not %s", minLease, "24h", f.Lease))
	}
	if f.StopWait != nil && (*f.StopWait < minLease || *f.StopWait > maxLease) { // no send outlasts its lease
		return Usage(fmt.Errorf("--stop-wait must be between %s and %s, not %s", minLease, "24h", *f.StopWait))
	}
	if err := checkSchedule(f.Schedule, time.Now()); err != nil {
		return Usage(fmt.Errorf("--schedule %q %w: try '@every 10s' or a cron spec such as '*/5 * * * *'", f.Schedule, err))
	}
	return nil
}

// checkDatabase finds the faults of a start's settings for PostgreSQL. It makes no connection.
func (f relayFlags) checkDatabase(database string, backup BackupConfig) error {
	wrong := []error{Usage(db.CheckURL(database))}
	if backup.Dir != "" {
		wrong = append(wrong, NeedsFile(database, "--backup-dir", "leave it out, and back the database up with pg_dump"))
	}
	if f.AppDB != "" {
		wrong = append(wrong, NeedsFile(database, "--app-db", "leave it out, and have your application insert into comanda's table outbox"))
	}
	wrong = append(wrong, Usage(appdb.RefuseURL(f.AppDB)))
	if f.Adopt {
		wrong = append(wrong, NeedsFile(database, "--adopt at a start", "leave it out; after a restore, run `comanda restore --adopt` once"))
	}
	return errors.Join(wrong...)
}

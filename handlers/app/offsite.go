package app

import (
	"comanda/effects"
	"comanda/handlers/ops/offsite"
)

// newUploader holds the addresses of buckets to the rules of targets. A server has one also without a bucket, since its
// console tests new ones and restores from them.
func (a *Appliance) newUploader() *offsite.Uploader {
	network := offsite.Network{
		Check: func(address string, plainHTTP bool) error {
			return effects.CheckAddress("url", address, "insecure-http = true in the file", plainHTTP)
		},
		Transport: a.network.Transport(0), // it judges each IP address that a name leads to
	}
	return offsite.NewUploader(offsite.Options{
		DB: a.db, Keeper: a.server.keeper, Settings: a.server.config.Offsite, Network: network, Disk: a.env.Disk, Log: a.log,
	})
}

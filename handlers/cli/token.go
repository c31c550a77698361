package cli

import (
	"errors"
	"fmt"

	"comanda/handlers/access"
	"comanda/handlers/settings"
	"comanda/store/login"
	"comanda/store/outbox"
)

type tokenAddCmd struct {
	Name string `arg:"" help:"The token's name, such as prometheus."`
	Role string `env:"-" enum:"view,operate,send,cashier,metrics," default:"" placeholder:"ROLE" help:"view can only look, and operate can act too. send can only send orders. cashier can only use the till. metrics can only read /metrics."`

	HoldRefunds   bool `env:"-" xor:"hold" help:"With --role send: the real refunds of its orders need attention. This is the default."`
	NoHoldRefunds bool `env:"-" xor:"hold" help:"With --role send: the real refunds of its orders go out at once. Only for a token that stays secret, never for a web page's."`
	limitFlags
	fileFlag
	jsonFlag
}

type tokenListCmd struct {
	fileFlag
	jsonFlag
}

type tokenRevokeCmd struct {
	Name string `arg:"" help:"The token's name."`
	fileFlag
	jsonFlag
}

func (c *tokenAddCmd) Run(s *session) error {
	if fault := access.CheckName(c.Name); fault != "" {
		return settings.Usage(fmt.Errorf("NAME %s", fault))
	}
	sends := c.Role == login.RoleSend
	if (c.HoldRefunds || c.NoHoldRefunds) && !sends {
		return settings.Usage(errors.New("--hold-refunds and --no-hold-refunds are for a token that sends orders: give --role send, or leave them out"))
	}
	holdsRefunds := sends && !c.NoHoldRefunds
	limits, err := c.limits(c.Role)
	if err != nil {
		return err
	}
	if c.Role == "" && limits == nil {
		return settings.Usage(errors.New("give --role, or limit the token with --tickets or --signals"))
	}
	if err := s.checkOwnerFirst(c.DB, c.Role); err != nil {
		return err
	}
	role, newToken := c.Role, access.NewToken
	if limits != nil {
		role, newToken = login.RoleLimited, access.NewLimitedToken
	}
	token, secret := newToken()
	var change loginSwitch
	file, err := s.makeOrUpdate(c.DB, change.around(func(tx *outbox.Tx) error {
		added, err := login.In(tx).PutToken(login.Token{Name: c.Name, Role: role, HoldRefunds: holdsRefunds, Limits: limits}, secret, who())
		if err == nil && !added {
			err = fmt.Errorf("there is a token %s already: give another name, or take that one away with `comanda token revoke %s`", c.Name, c.Name)
		}
		return err
	}))
	if err != nil {
		return err
	}
	defer change.tell(s)
	if c.JSON {
		return s.json(map[string]string{"name": c.Name, "role": role, "token": token, "file": file.path})
	}
	s.printf("%s\n", token)
	fmt.Fprintf(s.program.Stderr, "Keep it now: it is not shown again. Send it as Authorization: Bearer.\n%s\n", file)
	if holdsRefunds {
		fmt.Fprintln(s.program.Stderr, "The real refunds of its orders need attention. A token that is made with --no-hold-refunds holds none.")
	}
	return nil
}

func (c *tokenListCmd) Run(s *session) error {
	return list[login.Token]{
		read: func(tx *outbox.Tx) ([]login.Token, error) { return login.In(tx).Tokens() },
		none: "there is no token: `comanda token add NAME --role view` makes one",
		head: []string{"token", "role", "made at", "last used at"},
		row: func(t login.Token) []string {
			return []string{t.Name, t.Allowed(), instant(t.CreatedAt), instantOr(t.UsedAt, "-")}
		},
	}.print(s, c.DB, c.JSON)
}

func (c *tokenRevokeCmd) Run(s *session) error {
	var change loginSwitch
	err := s.update(c.DB, change.around(func(tx *outbox.Tx) error {
		revoked, err := login.In(tx).RevokeToken(c.Name, who())
		if err == nil && !revoked {
			err = fmt.Errorf("there is no token %s: `comanda token list` lists them", c.Name)
		}
		return err
	}))
	if err != nil {
		return err
	}
	defer change.tell(s)
	if c.JSON {
		return s.json(map[string]string{"revoked": c.Name})
	}
	s.printf("the token %s is let in no more\n", c.Name)
	return nil
}

package winapp

// Windows asks a user whether a program may be reached from the network, but blocks a service without asking. The rule
// has no effect until the owner opens comanda to the shop's network.

const firewallRule = "name=comanda-service"

func addFirewallRule(program string) error {
	removeFirewallRule() // or each upgrade would add one
	return firewall("add", "rule", firewallRule, "dir=in", "action=allow", "protocol=TCP", "program="+program,
		"profile=private,domain", "remoteip=localsubnet")
}

func removeFirewallRule() {
	_ = firewall("delete", "rule", firewallRule) // it fails if there is none
}

func firewall(args ...string) error {
	command, err := systemCommand("netsh.exe", append([]string{"advfirewall", "firewall"}, args...)...)
	if err != nil {
		return err
	}
	return command.Run()
}

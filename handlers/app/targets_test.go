package app

import (
	"reflect"
	"testing"

	"comanda/effects"
	"comanda/handlers/settings"
	"comanda/handlers/settings/target"
	"comanda/handlers/shop/apiversion"
	"comanda/relay/node"
	"comanda/store/outbox"
)

// The settings, the relay and the client each have a released struct for a target, which can't share an embedded part
// without breaking other programs' literals. A setting must reach every field that has its name and its type.
func TestATargetKeepsItsSettings(t *testing.T) {
	var set settings.TargetConfig
	from := reflect.ValueOf(&set).Elem()
	for i := range from.NumField() {
		switch v := from.Field(i); v.Kind() {
		case reflect.String:
			v.SetString(from.Type().Field(i).Name)
		case reflect.Bool:
			v.SetBool(true)
		case reflect.Slice:
			v.Set(reflect.MakeSlice(v.Type(), i+1, i+1))
		case reflect.Int, reflect.Int64, reflect.Float64:
			v.Set(reflect.ValueOf(i + 1).Convert(v.Type()))
		}
	}
	set.Dialect = &target.Dialect{Config: target.Config{Delivery: string(outbox.AtLeastOnce)}}
	network := new(effects.Network)
	defer network.Close()
	client, err := clientOf(set, network)
	if err != nil {
		t.Fatal(err)
	}
	a := &Appliance{network: network, versions: new(apiversion.Watch)}
	a.config.Remote.Targets = []settings.TargetConfig{set}
	tasks := node.NewTasks()
	if err := a.addTargets(tasks); err != nil {
		t.Fatal(err)
	}
	remotes := tasks.Remotes
	if client.Delivery != outbox.AtLeastOnce || remotes[0].Delivery != outbox.AtLeastOnce {
		t.Errorf("the client's delivery mode is %q, and the relay's %q", client.Delivery, remotes[0].Delivery)
	}
	set.Credential = set.Presents() // the relay gets it with all else by which a request is let in
	for _, to := range []reflect.Value{reflect.ValueOf(client), reflect.ValueOf(remotes[0]), reflect.ValueOf(tasks.Targets[0])} {
		for field, got := range to.Fields() {
			if want := from.FieldByName(field.Name); want.IsValid() && want.Type() == field.Type && !reflect.DeepEqual(got.Interface(), want.Interface()) {
				t.Errorf("%s.%s is %v, and the settings say %v", to.Type(), field.Name, got, want)
			}
		}
	}
}

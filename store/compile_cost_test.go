package store

import (
	"reflect"
	"sync"
	"testing"

	"comanda/store/outbox"
)

// The compiler instantiates the generic methods of every type that a package can reach, also through private fields. For a
// sync.Map those are 129 functions, in each package that uses a DB or a Tx. Use a map and a mutex there.
func TestNoSyncMapIsReachable(t *testing.T) {
	seen := map[reflect.Type]bool{}
	var visit func(path string, typ reflect.Type)
	visit = func(path string, typ reflect.Type) {
		if typ == reflect.TypeFor[sync.Map]() {
			t.Errorf("%s is a sync.Map", path)
			return
		}
		if seen[typ] {
			return
		}
		seen[typ] = true
		switch typ.Kind() {
		case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Chan, reflect.Map:
			visit(path, typ.Elem())
		case reflect.Struct:
			for field := range typ.Fields() {
				visit(path+"."+field.Name, field.Type)
			}
		}
	}
	visit("DB", reflect.TypeFor[DB]())
	visit("Tx", reflect.TypeFor[outbox.Tx]())
}

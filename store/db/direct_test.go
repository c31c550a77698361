package db

import (
	"context"
	"database/sql"
	"reflect"
	"testing"
)

// The writer scans its rows by itself, and a reader through database/sql.
func TestWriterScansLikeAReader(t *testing.T) {
	type (
		word   string
		answer bool
	)
	values := []any{nil, int64(0), int64(1), int64(-7), int64(1 << 40), 2.5, "", "12", "true", "a\x00é", []byte{}, []byte("3"), true}
	places := []any{int64(0), 0, int32(0), "", word(""), false, answer(false), 0.0, []byte(nil), (*int64)(nil), (*string)(nil), sql.NullString{}}
	db := openNew(t)
	for _, value := range values {
		for _, place := range places {
			var got [2]any
			var hasFailed [2]bool
			for i, run := range []func(context.Context, func(*Tx) error) error{db.Update, db.View} {
				into := reflect.New(reflect.TypeOf(place))
				hasFailed[i] = run(t.Context(), func(tx *Tx) error {
					_, err := tx.Find(`SELECT $1`, []any{value}, into.Interface())
					return err
				}) != nil
				got[i] = into.Elem().Interface()
			}
			isNamed := reflect.TypeOf(place).PkgPath() == reflect.TypeFor[word]().PkgPath()
			if hasFailed[1] && isNamed && value != nil { // the writer converts to those as to their basic types
				continue
			}
			if hasFailed[0] != hasFailed[1] || (!hasFailed[0] && !reflect.DeepEqual(got[0], got[1])) {
				t.Errorf("%#v into %T: the writer and a reader get %#v, and have failed: %v", value, place, got, hasFailed)
			}
		}
	}
}

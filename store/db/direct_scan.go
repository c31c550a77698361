package db

import (
	"database/sql"
	"fmt"
	"reflect"
)

// assign stores a column's value as database/sql's Scan does, whose conversions it reaches through sql.Null.
func assign(into, value any) error {
	switch into := into.(type) {
	case *int64:
		return convert(into, value)
	case *string:
		return convert(into, value)
	case *bool:
		if n, isInteger := value.(int64); isInteger && n&1 == n {
			*into = n == 1
			return nil
		}
		return convert(into, value)
	case *float64:
		return convert(into, value)
	case *[]byte:
		if value == nil {
			*into = nil
			return nil
		}
		return convert(into, value)
	case *any:
		*into = value
		return nil
	case sql.Scanner:
		return into.Scan(value)
	}
	return assignByKind(reflect.ValueOf(into).Elem(), value)
}

func convert[T any](into *T, value any) error {
	same, isSame := value.(T)
	if isSame {
		*into = same
		return nil
	}
	if value == nil {
		return fmt.Errorf("converting NULL to %T is unsupported", same)
	}
	var converted sql.Null[T]
	err := converted.Scan(value)
	*into = converted.V
	return err
}

// assignByKind takes pointers, for which NULL is nil, and named or narrower types.
func assignByKind(into reflect.Value, value any) error {
	switch {
	case into.Kind() == reflect.Pointer && value == nil:
		into.SetZero()
		return nil
	case into.Kind() == reflect.Pointer:
		into.Set(reflect.New(into.Type().Elem()))
		return assign(into.Interface(), value)
	case into.CanInt():
		var n int64
		err := convert(&n, value)
		if into.OverflowInt(n) {
			return fmt.Errorf("%d is out of range for %s", n, into.Type())
		}
		into.SetInt(n)
		return err
	}
	for _, basic := range []reflect.Type{reflect.TypeFor[*string](), reflect.TypeFor[*bool](), reflect.TypeFor[*float64](), reflect.TypeFor[*[]byte]()} {
		if into.Addr().CanConvert(basic) {
			return assign(into.Addr().Convert(basic).Interface(), value)
		}
	}
	return fmt.Errorf("a column can't be stored in %s", into.Type())
}

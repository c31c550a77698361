package db

import (
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"unsafe"

	"modernc.org/libc"
	sqlitelib "modernc.org/sqlite/lib"
)

// direct runs the statements of a file's writer on SQLite itself. Most of them take one row by its key, and database/sql and the
// driver would cost as much again. The library is C that was translated to Go, so all memory that it is given must be its own.
// Only the goroutine with the turn uses it.
type direct struct {
	tls      *libc.TLS
	handle   uintptr
	prepared map[string]*statement // by text; the texts are constants, so the map is bounded
	wal      uintptr               // the address of its frameBatch, or 0; see commitBatched
}

// statement is a compiled statement.
type statement struct {
	*direct
	pointer uintptr
	places  []int  // for each parameter, the index of its argument
	rest    string // the further statements of a script
	isBusy  bool

	buffer     uintptr // holds the texts and blobs that are bound
	bufferSize int
}

// keptBuffer is the largest buffer that a statement keeps between two runs.
const keptBuffer = 4 << 10

// sqliteError has the wording of the driver's errors, which only the driver can make.
type sqliteError struct {
	code int
	text string
}

func (e *sqliteError) Error() string { return e.text }

// Code is SQLite's extended result code.
func (e *sqliteError) Code() int { return e.code }

func newDirect(handle uintptr) *direct {
	return &direct{tls: libc.NewTLS(), handle: handle, prepared: map[string]*statement{}}
}

func (d *direct) close() {
	for _, s := range d.prepared {
		s.finalize()
	}
	libc.Xfree(d.tls, d.wal)
	d.tls.Close()
}

// at converts a C address to a pointer.
func at[T any](address uintptr) *T { return *(**T)(unsafe.Pointer(&address)) }

func bytesAt(address uintptr, n int) []byte { return unsafe.Slice(at[byte](address), n) }

func (d *direct) errorOf(result int32) error {
	text := libc.GoString(sqlitelib.Xsqlite3_errstr(d.tls, result))
	if detail := libc.GoString(sqlitelib.Xsqlite3_errmsg(d.tls, d.handle)); detail != text {
		text += ": " + detail
	}
	return &sqliteError{int(result), fmt.Sprintf("%s (%d)", text, result)}
}

// begin binds a statement's arguments. Unless that fails, the caller must call end.
func (d *direct) begin(text string, args []any) (s *statement, err error) {
	s = d.prepared[text]
	if s == nil || s.isBusy { // a statement may be run again for one of its own rows
		s, err = d.compile(text)
		if err != nil {
			return nil, err
		}
	}
	if d.prepared[text] == nil {
		d.prepared[text] = s
	}
	s.isBusy = true
	if err := s.bindAll(args); err != nil {
		s.end(text)
		return nil, err
	}
	return s, nil
}

func (s *statement) end(text string) {
	sqlitelib.Xsqlite3_reset(s.tls, s.pointer) // it repeats the error of the last step
	s.isBusy = false
	if s.prepared[text] != s {
		s.finalize()
	} else if s.bufferSize > keptBuffer {
		sqlitelib.Xsqlite3_clear_bindings(s.tls, s.pointer)
		libc.Xfree(s.tls, s.buffer)
		s.buffer, s.bufferSize = 0, 0
	}
}

func (s *statement) finalize() {
	sqlitelib.Xsqlite3_finalize(s.tls, s.pointer)
	libc.Xfree(s.tls, s.buffer)
}

func (d *direct) compile(text string) (*statement, error) {
	source, err := libc.CString(text)
	if err != nil {
		return nil, err
	}
	defer libc.Xfree(d.tls, source)
	out := d.tls.Alloc(16)
	defer d.tls.Free(16)
	result := sqlitelib.Xsqlite3_prepare_v3(d.tls, d.handle, source, -1, 0, out, out+8)
	if result != sqlitelib.SQLITE_OK {
		return nil, d.errorOf(result)
	}
	s := &statement{direct: d, pointer: *at[uintptr](out), rest: strings.TrimSpace(libc.GoString(*at[uintptr](out + 8)))}
	if s.pointer == 0 {
		return nil, fmt.Errorf("%.60q is no statement", text)
	}
	for i := range sqlitelib.Xsqlite3_bind_parameter_count(d.tls, s.pointer) {
		number := int(i) + 1
		if name := libc.GoString(sqlitelib.Xsqlite3_bind_parameter_name(d.tls, s.pointer, i+1)); name != "" {
			number, _ = strconv.Atoi(name[1:]) // bindAll refuses a name that is no number
		}
		s.places = append(s.places, number-1)
	}
	return s, nil
}

var errNoMemory = errors.New("SQLite is out of memory")

func (s *statement) bindAll(args []any) (err error) {
	var few [24]any
	values, size := few[:0], 1
	for _, place := range s.places {
		if place < 0 || place >= len(args) {
			return fmt.Errorf("missing argument with index %d", place+1)
		}
		value := args[place]
		switch value.(type) {
		case nil, int64, int, bool, string, []byte:
		default:
			value, err = driver.DefaultParameterConverter.ConvertValue(value)
			if err != nil {
				return err
			}
		}
		switch v := value.(type) {
		case string:
			size += len(v)
		case []byte:
			size += len(v)
		}
		values = append(values, value)
	}
	if size > s.bufferSize {
		libc.Xfree(s.tls, s.buffer)
		s.buffer, s.bufferSize = libc.Xmalloc(s.tls, libc.Tsize_t(size)), size
	}
	if s.buffer == 0 {
		s.bufferSize = 0
		return errNoMemory
	}
	used := 0
	for i, value := range values {
		n, err := s.bind(int32(i+1), value, s.buffer+uintptr(used))
		if err != nil {
			return err
		}
		used += n
	}
	return nil
}

// bind copies a text or a blob to free memory, and returns its length.
func (s *statement) bind(parameter int32, value any, free uintptr) (n int, err error) {
	const static = 0 // SQLite makes no copy
	var result int32
	switch v := value.(type) {
	case nil:
		result = sqlitelib.Xsqlite3_bind_null(s.tls, s.pointer, parameter)
	case int64:
		result = sqlitelib.Xsqlite3_bind_int64(s.tls, s.pointer, parameter, v)
	case int:
		result = sqlitelib.Xsqlite3_bind_int64(s.tls, s.pointer, parameter, int64(v))
	case bool:
		result = sqlitelib.Xsqlite3_bind_int(s.tls, s.pointer, parameter, libc.Bool32(v))
	case float64:
		result = sqlitelib.Xsqlite3_bind_double(s.tls, s.pointer, parameter, v)
	case string:
		n = copy(bytesAt(free, len(v)), v)
		result = sqlitelib.Xsqlite3_bind_text64(s.tls, s.pointer, parameter, free, uint64(n), static, sqlitelib.SQLITE_UTF8)
	case []byte:
		if v == nil {
			return s.bind(parameter, nil, free)
		}
		n = copy(bytesAt(free, len(v)), v)
		result = sqlitelib.Xsqlite3_bind_blob64(s.tls, s.pointer, parameter, free, uint64(n), static)
	default:
		return 0, fmt.Errorf("an argument has the unsupported type %T", value)
	}
	if result != sqlitelib.SQLITE_OK {
		return 0, s.errorOf(result)
	}
	return n, nil
}

// step reports whether there is a further row.
func (s *statement) step() (bool, error) {
	result := sqlitelib.Xsqlite3_step(s.tls, s.pointer)
	if result != sqlitelib.SQLITE_ROW && result != sqlitelib.SQLITE_DONE {
		return false, s.errorOf(result)
	}
	return result == sqlitelib.SQLITE_ROW, nil
}

// exec returns the number of changed rows. Only an INSERT, an UPDATE or a DELETE sets that.
func (d *direct) exec(text string, args []any) (changed int64, err error) {
	s, err := d.begin(text, args)
	if err != nil {
		return 0, err
	}
	defer s.end(text)
	for hasRow := true; hasRow; {
		hasRow, err = s.step()
	}
	if err == nil && s.rest != "" {
		return d.exec(s.rest, args)
	}
	return sqlitelib.Xsqlite3_changes64(d.tls, d.handle), err
}

// each takes one statement, and calls row for every row, until that returns an error.
func (d *direct) each(text string, args []any, row func(scan func(...any) error) error) error {
	s, err := d.begin(text, args)
	if err != nil {
		return err
	}
	defer s.end(text)
	for {
		hasRow, err := s.step()
		if !hasRow {
			return err
		}
		if err := row(s.scan); err != nil {
			return err
		}
	}
}

func (s *statement) scan(into ...any) error {
	if n := int(sqlitelib.Xsqlite3_column_count(s.tls, s.pointer)); n != len(into) {
		return fmt.Errorf("expected %d destination arguments in Scan, not %d", n, len(into))
	}
	for i, place := range into {
		if err := assign(place, s.column(int32(i))); err != nil {
			name := libc.GoString(sqlitelib.Xsqlite3_column_name(s.tls, s.pointer, int32(i)))
			return fmt.Errorf("scan error on column index %d, name %q: %w", i, name, err)
		}
	}
	return nil
}

func (s *statement) column(i int32) any {
	switch sqlitelib.Xsqlite3_column_type(s.tls, s.pointer, i) {
	case sqlitelib.SQLITE_INTEGER:
		return sqlitelib.Xsqlite3_column_int64(s.tls, s.pointer, i)
	case sqlitelib.SQLITE_FLOAT:
		return sqlitelib.Xsqlite3_column_double(s.tls, s.pointer, i)
	case sqlitelib.SQLITE_TEXT:
		return string(s.columnBytes(i))
	case sqlitelib.SQLITE_BLOB:
		return append([]byte{}, s.columnBytes(i)...)
	}
	return nil
}

func (s *statement) columnBytes(i int32) []byte {
	address := sqlitelib.Xsqlite3_column_blob(s.tls, s.pointer, i)
	return bytesAt(address, int(sqlitelib.Xsqlite3_column_bytes(s.tls, s.pointer, i)))
}

func (d *direct) lastRowID() int64 { return sqlitelib.Xsqlite3_last_insert_rowid(d.tls, d.handle) }

// totalChanges counts the rows that the connection has changed, also by triggers.
func (d *direct) totalChanges() int64 { return sqlitelib.Xsqlite3_total_changes64(d.tls, d.handle) }

// inTransaction is false once SQLite has rolled back by itself.
func (d *direct) inTransaction() bool { return sqlitelib.Xsqlite3_get_autocommit(d.tls, d.handle) == 0 }

// breaksDeferredKey reports whether a COMMIT would fail now for a foreign key.
func (d *direct) breaksDeferredKey() bool {
	out := d.tls.Alloc(8)
	defer d.tls.Free(8)
	sqlitelib.Xsqlite3_db_status(d.tls, d.handle, sqlitelib.SQLITE_DBSTATUS_DEFERRED_FKS, out, out+4, 0)
	return *at[int32](out) != 0
}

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

// Package clientcalls lets a test make every call of the Go client, also those that are added later.
package clientcalls

import (
	"context"
	"io"
	"reflect"
	"strings"
	"time"

	"todod/httpapi/api"
)

// Names returns the names of the client's methods that take a context, sorted.
func Names() (names []string) {
	for method := range reflect.TypeFor[*api.Client]().Methods() {
		if method.Type.NumIn() > 1 && method.Type.In(1) == reflect.TypeFor[context.Context]() {
			names = append(names, method.Name)
		}
	}
	return names
}

// Call calls a method with made-up arguments, and returns its error. Each text is word, and each number is 1. Of a struct,
// only the fields Name and Title are set. A function does nothing. Call takes one step of an iterator, and closes a download.
func Call(ctx context.Context, c *api.Client, name, word string) error {
	method := reflect.ValueOf(c).MethodByName(name)
	args := []reflect.Value{reflect.ValueOf(ctx)}
	count := method.Type().NumIn()
	if method.Type().IsVariadic() {
		count--
	}
	for i := 1; i < count; i++ {
		args = append(args, madeUp(method.Type().In(i), word))
	}

	results := method.Call(args)
	if download, ok := results[0].Interface().(*api.Download); ok && download != nil {
		download.Close()
	}
	last := results[len(results)-1]
	if last.Kind() == reflect.Func {
		last = firstError(last)
	}
	err, _ := last.Interface().(error)
	return err
}

// firstError returns the error of an iterator's first step, which is nil if there is no step.
func firstError(iterator reflect.Value) reflect.Value {
	for _, err := range iterator.Seq2() {
		return err
	}
	return reflect.Zero(reflect.TypeFor[error]())
}

// madeUp returns an argument of a type.
func madeUp(typ reflect.Type, word string) reflect.Value {
	known := []any{word, []string{word}, 1, uint64(1), int64(len(word)), time.Second, time.Now().Add(time.Hour)}
	for _, value := range known {
		if reflect.TypeOf(value) == typ {
			return reflect.ValueOf(value)
		}
	}
	if typ == reflect.TypeFor[io.ReadSeeker]() {
		return reflect.ValueOf(strings.NewReader(word))
	}

	if typ.Kind() == reflect.Func {
		return reflect.MakeFunc(typ, func([]reflect.Value) (results []reflect.Value) {
			for result := range typ.Outs() {
				results = append(results, reflect.Zero(result))
			}
			return results
		})
	}

	value := reflect.New(typ).Elem()
	if typ.Kind() != reflect.Struct {
		return value
	}
	for _, name := range []string{"Name", "Title"} {
		if field := value.FieldByName(name); field.Kind() == reflect.String {
			field.SetString(word)
		}
	}
	return value
}

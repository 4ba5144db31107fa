package join

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/cocache/cocache/runtime/loader"
)

// On derives the right side's key from a left value; ok is false where there is no
// right side.
type On func(ctx context.Context, left string) (key string, ok bool, err error)

// Loaded derives the key with a loader that takes a left value for its key and answers
// the right side's, Absent for none: a key function of package loaders/js. It is called at
// each read, hits included, which costs a hundred times what a pointer does. What it does
// wrong is an *Error; a limit it hits, or its wish for another try, stays a *loader.Error.
func Loaded(l loader.Loader) On {
	return func(ctx context.Context, left string) (string, bool, error) {
		found, err := l.Load(ctx, loader.Request{Key: left})
		var failure *loader.Error
		if errors.As(err, &failure) && failure.Kind == loader.Failed {
			err = &Error{failure.Message}
		}
		if err != nil || found.Status == loader.Absent {
			return "", false, err
		}
		return string(found.Value), true, nil
	}
}

// Pointer derives the key with a JSON pointer (RFC 6901) into the left value, such as
// /orgId. A string is the key; so are the digits of an integer, as they are written and
// however many. Where the pointer leads to null or to nothing there is no right side;
// anything else is an *Error.
func Pointer(pointer string) (On, error) {
	names, err := parse(pointer)
	if err != nil {
		return nil, fmt.Errorf("JSON pointer %q: %w", pointer, err)
	}
	path := stepsOf(names)
	return func(_ context.Context, left string) (string, bool, error) {
		found := find(left, path)
		if found == "" || found == "null" {
			return "", false, nil
		}
		key, problem := keyOf(found)
		if problem != "" {
			return "", false, &Error{fmt.Sprintf("the left value has %s at %q; the join key must be a string or an integer", problem, pointer)}
		}
		return key, true, nil
	}, nil
}

var unescape = strings.NewReplacer("~0", "~", "~1", "/")

// parse splits a pointer into names of members.
func parse(pointer string) ([]string, error) {
	if pointer == "" {
		return nil, nil // the whole value
	}
	if pointer[0] != '/' {
		return nil, errors.New("must start with a slash, as in /orgId")
	}
	names := strings.Split(pointer[1:], "/")
	for i, name := range names {
		if strings.Count(name, "~") != strings.Count(name, "~0")+strings.Count(name, "~1") {
			return nil, errors.New("invalid escape: write ~0 for ~, and ~1 for a slash inside a name")
		}
		names[i] = unescape.Replace(name)
	}
	return names, nil
}

// keyOf is the key that a JSON value stands for, or what is there instead. The key does
// not share the memory of the left value: caches keep it longer.
func keyOf(value string) (key, problem string) {
	switch value[0] {
	case '"':
		text, ok := unquote(value)
		if !ok {
			return "", "a string with an unpaired surrogate"
		}
		return strings.Clone(text), ""
	case '{':
		return "", "an object"
	case '[':
		return "", "an array"
	case 't', 'f':
		return "", "a boolean"
	}
	if strings.Trim(value, "-0123456789") != "" {
		return "", "a number that is not written as an integer"
	}
	return strings.Clone(value), ""
}

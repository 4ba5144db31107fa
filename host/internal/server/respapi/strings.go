package respapi

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/cocache/cocache/host/internal/api/problem"
	"github.com/cocache/cocache/host/internal/server/respapi/resp"
	"github.com/cocache/cocache/internal/buffers"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/store"
)

// update changes the key atomically. decide may be called several times.
func (k *call) update(decide func(cache.Current) (cache.Change, error)) error {
	if k.space.Keyspace == nil {
		return errWrongType
	}
	if err := k.useWrittenKey(); err != nil {
		return err
	}
	err := k.space.Keyspace.Update(k.writing(), k.key, decide)
	if _, refused := err.(refusal); err == nil || refused {
		return err
	}
	if errors.Is(err, cache.ErrContended) {
		return refusal("LIMITED overloaded " + err.Error() + "; nothing was changed")
	}
	return k.fault(k.space, err)
}

// updateValue is update for commands whose result depends on the value. With a loader, that would
// be whatever happens to be cached rather than what GET returns.
func (k *call) updateValue(decide func(cache.Current) (cache.Change, error)) error {
	if k.hasLoader() {
		return errHasLoader
	}
	return k.update(func(c cache.Current) (cache.Change, error) {
		if !k.holder.Hold(len(c.Value), buffers.Essential) { // the reply may have it
			return cache.Change{}, errNoRoom
		}
		return decide(c)
	})
}

func (k *call) hasLoader() bool { return k.space.Keyspace != nil && k.space.Keyspace.HasLoader() }

// setOptions are the options of SET and GETEX.
type setOptions struct {
	match  store.Match // NX or XX
	get    bool
	timing string // the option that decides the expiry, if any
	expiry cache.Expiry
}

// parseSetOptions follows Redis: an option may be repeated, and syntax errors come before invalid times.
func parseSetOptions(cmd string, args [][]byte) (o setOptions, err error) {
	var timeArg []byte
	for isSet := cmd == "set"; len(args) > 0; args = args[1:] {
		option := strings.ToUpper(string(args[0]))
		_, takesTime := timeFormats[option]
		switch {
		case isSet && option == "NX" && !o.match.Exists:
			o.match.Absent = true
		case isSet && option == "XX" && !o.match.Absent:
			o.match.Exists = true
		case isSet && option == "GET":
			o.get = true
		case o.timing != "" && o.timing != option:
			return o, errSyntax
		case isSet && option == "KEEPTTL", !isSet && option == "PERSIST":
			o.timing = option
		case takesTime && len(args) > 1:
			o.timing, timeArg, args = option, args[1], args[1:]
		default:
			return o, errSyntax
		}
	}
	if format, ok := timeFormats[o.timing]; ok {
		o.expiry, err = format.parsePositive(cmd, timeArg)
	}
	return o, err
}

// set is SET key value [NX | XX] [GET] [EX s | PX ms | EXAT s | PXAT ms | KEEPTTL].
func (k *call) set() (reply, error) {
	o, err := parseSetOptions("set", k.args[1:])
	switch {
	case err != nil:
		return nil, err
	case o.get && !k.mayRead:
		return nil, errNoReadScope
	}
	stored, old, err := k.store(k.args[0], o)
	switch {
	case o.get:
		return k.valueOf(old), err
	case !stored:
		return (*resp.Writer).Null, err
	}
	return writeOK, err
}

// store does what SET does, in a single round trip where the options allow it. old is set with GET.
func (k *call) store(value []byte, o setOptions) (stored bool, old cache.Current, err error) {
	conditional := o.match.Absent || o.match.Exists
	decide := func(current cache.Current) (cache.Change, error) {
		old = current
		if stored = !conditional || current.Exists == o.match.Exists; !stored {
			return cache.Change{}, nil
		}
		change := cache.Change{Action: cache.Replace, Value: value, Expiry: o.expiry}
		if o.timing == "KEEPTTL" {
			change.Expiry = current.Expiry
		}
		return change, nil
	}
	switch {
	case o.get || o.timing == "KEEPTTL" || conditional && k.space.Store == nil:
		err = k.updateValue(decide)
	case o.expiry.At == 0:
		stored, err = k.put(value, o.expiry.TTL, o.match)
	default: // only an update takes an absolute time
		err = k.update(decide)
	}
	return stored, old, err
}

func (k *call) valueOf(c cache.Current) reply {
	k.billsRead = true
	if !c.Exists {
		return (*resp.Writer).Null
	}
	k.served = len(c.Value)
	return text(c.Value)
}

func (k *call) getSet() (reply, error) {
	_, old, err := k.store(k.args[0], setOptions{get: true})
	return k.valueOf(old), err
}

func (k *call) getDel() (reply, error) {
	var old cache.Current
	err := k.updateValue(func(current cache.Current) (cache.Change, error) {
		old = current
		return cache.Change{Action: cache.Remove}, nil
	})
	return k.valueOf(old), err
}

// getEx is GETEX key [EX s | PX ms | EXAT s | PXAT ms | PERSIST].
func (k *call) getEx() (reply, error) {
	o, invalid := parseSetOptions("getex", k.args)
	if invalid == errSyntax {
		return nil, invalid
	}
	if o.timing == "PERSIST" {
		o.expiry.TTL = cache.Forever
	}
	var old cache.Current
	err := k.updateValue(func(current cache.Current) (cache.Change, error) {
		if old = current; o.timing == "" || invalid != nil && !current.Exists { // Redis checks the time only if the key exists
			return cache.Change{}, nil
		}
		return cache.Change{Action: cache.Expire, Expiry: o.expiry}, invalid
	})
	return k.valueOf(old), err
}

func (k *call) appendValue() (reply, error) {
	var length int
	err := k.updateValue(func(current cache.Current) (cache.Change, error) {
		value := append([]byte(current.Value), k.args[0]...)
		length = len(value)
		return cache.Change{Action: cache.Modify, Value: value}, nil
	})
	return number(length), err
}

// setRange is SETRANGE key offset value.
func (k *call) setRange() (reply, error) {
	offset, err := parseInteger(k.args[0])
	patch := k.args[1]
	switch limit := k.limits.MaxValueBytes; {
	case err != nil:
		return nil, err
	case offset < 0:
		return nil, refusal("ERR offset is out of range")
	case len(patch) > 0 && offset > limit-int64(len(patch)):
		return nil, problem.TooLarge("value-too-large", "limits.max-value-bytes", limit)
	}
	var length int
	err = k.updateValue(func(current cache.Current) (cache.Change, error) {
		if length = len(current.Value); len(patch) == 0 {
			return cache.Change{}, nil
		}
		length = max(length, int(offset)+len(patch))
		value := make([]byte, length)
		copy(value, current.Value)
		copy(value[offset:], patch)
		return cache.Change{Action: cache.Modify, Value: value}, nil
	})
	return number(length), err
}

// getRange is GETRANGE key start end. Both are inclusive, and negative ones count from the end.
func (k *call) getRange() (reply, error) {
	start, err1 := parseInteger(k.args[0])
	end, err2 := parseInteger(k.args[1])
	if err := cmp.Or(err1, err2); err != nil {
		return nil, err
	}
	found, err := k.space.Reader.Get(k.ctx, k.key)
	if err := useContent(&found, err); err != nil {
		return nil, k.readFault(k.space, err)
	}
	length := int64(len(found.Value))
	position := func(index int64) int64 {
		if index < 0 {
			return max(length+index, 0)
		}
		return index
	}
	from, to := position(start), min(position(end), length-1)
	if from > to || start < 0 && start > end && end < 0 {
		return text(""), nil
	}
	k.served = int(to + 1 - from)
	return text(strings.Clone(found.Value[from : to+1])), nil // a substring would keep the whole value
}

// valueAt is the value that MSET has for its i-th key.
func (k *call) valueAt(i int) []byte { return k.args[2*i+1] }

// putAll is MSET.
func (k *call) putAll(p part) []outcome {
	puts := make([]cache.Put, len(p.keys))
	ctx := k.writing()
	for i, key := range p.keys {
		var written string
		var err error
		if ctx, written, err = p.space.WrittenKey(ctx, key); err != nil {
			var failed outcome
			failed.Err = k.fault(p.space, err)
			return slices.Repeat([]outcome{failed}, len(puts))
		}
		puts[i] = cache.Put{Key: written, Value: k.valueAt(p.at[i])}
	}
	all := make([]outcome, len(puts))
	for i, err := range putAllIn(ctx, p.space, puts) {
		if err != nil {
			all[i].Err = k.fault(p.space, err)
		}
	}
	return all
}

package buffers

import "sync"

// Values are the cached values that are being sent to clients. A value counts once, however many
// clients read it, and they share one copy. Values is safe for concurrent use.
type Values struct {
	Share Share

	mu    sync.Mutex
	byKey map[string]*Value // guarded by mu; the latest value of each key
}

// Value is one of Values.
type Value struct {
	Data string

	of      *Values
	key     string
	readers int // guarded by of.mu
}

// Hold counts a key's value until Release. The caller sends the result's Data instead of its own
// copy. Hold returns nil if there is no room.
func (vs *Values) Hold(key, data string, claim Claim) *Value {
	vs.mu.Lock()
	defer vs.mu.Unlock()
	if v := vs.byKey[key]; v != nil && v.Data == data {
		v.readers++
		return v
	}
	if !vs.Share.Take(int64(len(data)), claim) {
		return nil
	}
	if vs.byKey == nil {
		vs.byKey = map[string]*Value{}
	}
	v := &Value{Data: data, of: vs, key: key, readers: 1}
	vs.byKey[key] = v
	return v
}

// Release ends one Hold.
func (v *Value) Release() {
	vs := v.of
	vs.mu.Lock()
	defer vs.mu.Unlock()
	v.readers--
	if v.readers > 0 {
		return
	}
	vs.Share.Release(int64(len(v.Data)))
	if vs.byKey[v.key] == v {
		delete(vs.byKey, v.key)
	}
}

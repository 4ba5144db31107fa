package respapi

import (
	"cmp"
	"math"
	"strings"
	"time"

	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/loader"
)

const errSetExpiry refusal = "ERR the expiry of a set cannot be changed; each write renews it to the namespace's ttl"

// timeFormat says how a command gives an expiry.
type timeFormat struct {
	unit     time.Duration
	absolute bool // a Unix time rather than a TTL
}

// timeFormats are named by the options of SET.
var timeFormats = map[string]timeFormat{
	"EX": {time.Second, false}, "PX": {time.Millisecond, false},
	"EXAT": {time.Second, true}, "PXAT": {time.Millisecond, true},
}

// expired is an expiry that has passed on every clock.
var expired = cache.Expiry{At: 1}

func invalidExpiry(cmd string) error {
	return refusal("ERR invalid expire time in '" + cmd + "' command")
}

// parse returns expired for a number that is not positive. The upper limit is that of
// time.Duration, about 292 years from now.
func (f timeFormat) parse(cmd string, arg []byte) (expiry cache.Expiry, positive bool, err error) {
	n, err := parseInteger(arg)
	limit := math.MaxInt64 / int64(f.unit)
	if f.absolute {
		limit += time.Now().Add(-time.Hour).UnixNano() / int64(f.unit) // Redis's clock may be behind
	}
	switch {
	case err != nil:
		return expiry, false, err
	case n > limit || n < math.MinInt64/f.unit.Milliseconds():
		return expiry, false, invalidExpiry(cmd)
	case n <= 0:
		return expired, false, nil
	case f.absolute:
		return cache.Expiry{At: n * f.unit.Milliseconds()}, true, nil
	}
	return cache.Expiry{TTL: time.Duration(n) * f.unit}, true, nil
}

func (f timeFormat) parsePositive(cmd string, arg []byte) (cache.Expiry, error) {
	expiry, positive, err := f.parse(cmd, arg)
	if err == nil && !positive {
		err = invalidExpiry(cmd)
	}
	return expiry, err
}

// expireConditions are the options of EXPIRE.
type expireConditions struct{ nx, xx, gt, lt bool }

func parseExpireConditions(args [][]byte) (c expireConditions, err error) {
	flags := map[string]*bool{"NX": &c.nx, "XX": &c.xx, "GT": &c.gt, "LT": &c.lt}
	for _, arg := range args {
		option := string(arg[:min(len(arg), maxWords)])
		flag := flags[strings.ToUpper(option)]
		if flag == nil {
			return c, refusal("ERR Unsupported option " + harmless.Replace(loader.Clean(option)))
		}
		*flag = true
	}
	switch {
	case c.nx && (c.xx || c.gt || c.lt):
		return c, refusal("ERR NX and XX, GT or LT options at the same time are not compatible")
	case c.gt && c.lt:
		return c, refusal("ERR GT and LT options at the same time are not compatible")
	}
	return c, nil
}

// allow reports whether an expiry may be replaced. No expiry counts as the latest one.
func (c expireConditions) allow(current, next cache.Expiry) bool {
	order := cmp.Compare(next.TTL, current.TTL)
	if next.At != 0 {
		order = cmp.Compare(next.At, current.At)
	}
	expires := current.TTL != cache.Forever
	return (!c.nx || !expires) && (!c.xx || expires) && (!c.gt || order > 0) && (!c.lt || order < 0)
}

// expire is EXPIRE key time [NX | XX | GT | LT] and its variants.
func (k *call) expire(format timeFormat) (reply, error) {
	conditions, err := parseExpireConditions(k.args[1:])
	if err != nil {
		return nil, err
	}
	expiry, _, err := format.parse(k.cmd.name, k.args[0])
	if err != nil {
		return nil, err
	}
	return k.setExpiry(expiry, conditions)
}

func (k *call) persist() (reply, error) {
	return k.setExpiry(cache.Expiry{TTL: cache.Forever}, expireConditions{xx: true})
}

func (k *call) setExpiry(expiry cache.Expiry, conditions expireConditions) (reply, error) {
	var changed bool
	err := k.update(func(current cache.Current) (cache.Change, error) {
		if changed = current.Exists && conditions.allow(current.Expiry, expiry); current.Exists && !changed {
			return cache.Change{}, nil
		}
		return cache.Change{Action: cache.Expire, Expiry: expiry}, nil
	})
	return flag(changed), err
}

// flag is the reply 1 or 0.
func flag(set bool) reply { return number(bit(set)) }

func bit(set bool) int {
	if set {
		return 1
	}
	return 0
}

// expireTime is EXPIRETIME or PEXPIRETIME.
func (k *call) expireTime(unit time.Duration) (reply, error) {
	if k.space.Keyspace == nil {
		return nil, errWrongType
	}
	current, err := k.space.Keyspace.Read(k.ctx, k.space.StoredKey(k.key))
	switch {
	case err != nil:
		return nil, k.fault(k.space, err)
	case !current.Exists:
		return number(-2), nil
	case current.TTL == cache.Forever:
		return number(-1), nil
	}
	return number(int((current.At + unit.Milliseconds()/2) / unit.Milliseconds())), nil
}

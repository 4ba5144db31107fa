package respapi

import (
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/cocache/cocache/host/auth"
	"github.com/cocache/cocache/host/internal/api/problem"
	"github.com/cocache/cocache/host/internal/namespaces/directory"
	"github.com/cocache/cocache/host/internal/server/respapi/resp"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/loader"
	"github.com/cocache/cocache/runtime/policy"
)

// leaseCommands returns the commands of remote leases. All of them run concurrently with
// a connection's reads. Otherwise a fill would queue behind the LEASE.GET that waits for it.
func leaseCommands() []*command {
	return []*command{
		{name: "lease.get", arity: -2, scope: auth.Write, reveals: true, beside: true, one: withLeases((*call).getOrLease),
			group: "lease", about: "Returns a value, or a ticket to load and fill it."},
		{name: "lease.fill", arity: -4, scope: auth.Write, beside: true, one: withLeases((*call).fillValue),
			group: "lease", about: "Stores a loaded value if the ticket's lease still holds."},
		{name: "lease.absent", arity: -3, scope: auth.Write, beside: true, one: withLeases((*call).fillAbsent),
			group: "lease", about: "Caches that a key does not exist if the ticket's lease still holds."},
		{name: "lease.release", arity: 3, scope: auth.Write, beside: true, one: withLeases((*call).releaseLease),
			group: "lease", about: "Ends a lease without storing a result."},
	}
}

func withLeases(h handler) row {
	checked := func(k *call) (reply, error) {
		if k.space.Leases == nil {
			return nil, problem.NoRemoteLeases()
		}
		if err := k.useWrittenKey(); err != nil {
			return nil, err
		}
		return h(k)
	}
	return row{directory.KindCache: checked, directory.KindVersionedCache: checked}
}

// getOrLease is LEASE.GET key [NOWAIT] [LATEST]. Its reply is a status, a payload and a
// number of milliseconds.
func (k *call) getOrLease() (reply, error) {
	var o cache.LeaseOptions
	for _, arg := range k.args {
		switch strings.ToUpper(string(arg)) {
		case "NOWAIT":
			o.NoWait = true
		case "LATEST":
			o.MaxAge, o.MaxStale = policy.Off, policy.Off
		default:
			return nil, errSyntax
		}
	}
	grant, err := k.space.Leases.GetOrLease(k.ctx, k.key, o)
	found := grant.Lookup
	err = useContent(&found, err)
	if err != nil {
		return nil, k.fault(k.space, err)
	}
	k.sight = sight{found.Source, found.Kind}
	switch {
	case grant.Ticket != "":
		return leaseReply("lease", &grant.Ticket, grant.LeaseTTL), nil
	case grant.Bypass != cache.NotDegraded:
		return leaseReply("bypass", new(grant.Bypass.String()), 0), nil
	case grant.Held:
		return leaseReply("held", nil, 0), nil
	case found.Kind == cache.Value:
		k.served = len(found.Value)
		return leaseReply("value", &found.Value, found.TTL), nil
	}
	return leaseReply("absent", nil, found.TTL), nil
}

func leaseReply(status string, payload *string, ttl time.Duration) reply {
	return func(w *resp.Writer) {
		w.Array(3)
		w.Bulk(status)
		if payload != nil {
			w.Bulk(*payload)
		} else {
			w.Null()
		}
		w.Int(leaseMillis(ttl))
	}
}

// leaseMillis returns -1 for no expiry, as PTTL does.
func leaseMillis(ttl time.Duration) int {
	if ttl == cache.Forever {
		return -1
	}
	return int(ttl.Milliseconds())
}

// fillValue is LEASE.FILL key ticket value [options].
func (k *call) fillValue() (reply, error) {
	return k.fillLease(loader.Result{Value: k.args[1]}, k.args[2:])
}

// fillAbsent is LEASE.ABSENT key ticket [options].
func (k *call) fillAbsent() (reply, error) {
	return k.fillLease(loader.Result{Status: loader.Absent}, k.args[1:])
}

// fillLease replies with the milliseconds for which the result may be cached, which is 0
// if the fill was refused.
func (k *call) fillLease(result loader.Result, options [][]byte) (reply, error) {
	for ; len(options) > 0; options = options[2:] {
		if len(options) == 1 {
			return nil, errSyntax
		}
		if err := k.fillOption(&result, strings.ToUpper(string(options[0])), options[1]); err != nil {
			return nil, err
		}
	}
	ttl, err := k.space.Leases.Fill(k.writing(), k.key, string(k.args[0]), result)
	if err != nil && !errors.As(err, new(*cache.FillRefusedError)) {
		return nil, k.fault(k.space, err)
	}
	return number(leaseMillis(ttl)), nil
}

func (k *call) fillOption(result *loader.Result, name string, value []byte) (err error) {
	switch {
	case (name == "EX" || name == "PX") && result.TTL == 0:
		expiry, err := timeFormats[name].parsePositive(k.cmd.name, value)
		result.TTL = expiry.TTL
		return err
	case name == "TAG":
		result.Tags = append(result.Tags, string(value))
	case name == "VERSION" && !k.space.Type().Versioned():
		return refusal("ERR VERSION requires a namespace of type versioned-cache")
	case name == "VERSION" && result.Version == 0:
		if result.Version, err = strconv.ParseUint(string(value), 10, 64); err != nil || result.Version == 0 {
			return refusal("ERR invalid-version VERSION must be a number from 1 to 18446744073709551615")
		}
	default:
		return errSyntax
	}
	return err
}

// releaseLease is LEASE.RELEASE key ticket.
func (k *call) releaseLease() (reply, error) {
	if err := k.space.Leases.Release(k.writing(), k.key, string(k.args[0])); err != nil {
		return nil, k.fault(k.space, err)
	}
	return writeOK, nil
}

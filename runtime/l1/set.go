package l1

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cocache/cocache/runtime/entry"
	"github.com/cocache/cocache/runtime/internal/script"
	"github.com/cocache/cocache/runtime/members"
	"github.com/cocache/cocache/runtime/policy"
	"github.com/redis/rueidis"
)

// Sets is a namespace whose entries are Redis's own sets. To a reader a set is a value
// whose payload is packed (package members), or empty when the set is too big to copy.
type Sets struct {
	*Namespace
	// Whole is the size up to which a set is copied; WholeSet when 0. The embedded server
	// needs it to be that of the biggest set: who scans there misses members when others go.
	Whole int
}

// WholeSet is the size up to which sets are copied.
const WholeSet = 10_000

// Glances is false: no plain command reads a set within bounds.
func (Sets) Glances() bool { return false }

// Read reads a set; there is nothing to ask for.
func (s Sets) Read(ctx context.Context, key string, _ Ask) (Reading, error) {
	r, err := s.one(ctx, script.SetRead.Call(s.keys(key), strconv.Itoa(cmp.Or(s.Whole, WholeSet))))
	if err != nil {
		return Reading{}, err
	}
	return setReading(r)
}

func setReading(r script.Reply) (Reading, error) {
	switch r.Tag {
	case script.TagMiss:
		return Reading{Kind: Miss}, nil
	case script.TagForeignType:
		return Reading{Kind: ForeignType}, nil
	}
	left := r.Int(0)
	if err := r.Err(); err != nil {
		return Reading{}, err
	}
	reading := Reading{Kind: Hit, Left: policy.Forever, Entry: entry.Entry{State: entry.Value}}
	if left >= 0 {
		reading.Left = time.Duration(left) * time.Millisecond
	}
	if r.Tag == script.TagMany {
		return reading, nil
	}
	reading.Entry.Payload = string(members.Pack(r.List(1)))
	return reading, r.Err()
}

// ReadAll reads sets one after the other.
func (s Sets) ReadAll(ctx context.Context, keys []string, ask Ask) []Outcome {
	outcomes := make([]Outcome, len(keys))
	left := cmp.Or(ask.MaxBatchBytes, math.MaxInt64)
	for i, key := range keys {
		if left < 0 {
			outcomes[i].Err = ErrTooMuch
			continue
		}
		outcomes[i].Reading, outcomes[i].Err = s.Read(ctx, key, ask)
		left -= int64(len(outcomes[i].Reading.Entry.Payload))
	}
	return outcomes
}

// Add adds members and sets the set's life anew; full is true, and nothing done, when
// it would have more than most.
func (s Sets) Add(ctx context.Context, key string, list []string, life time.Duration, most int) (changed int, full bool, err error) {
	r, err := s.writeOne(ctx, script.SetAdd, key, setArgs(list, life, strconv.Itoa(most))...)
	if err != nil || r.Tag == script.TagFull {
		return 0, err == nil, err
	}
	return int(r.Uint(0)), false, r.Err()
}

// Remove removes members and sets the life of what is left anew.
func (s Sets) Remove(ctx context.Context, key string, list []string, life time.Duration) (changed int, err error) {
	r, err := s.writeOne(ctx, script.SetRemove, key, setArgs(list, life)...)
	if err != nil {
		return 0, err
	}
	return int(r.Uint(0)), r.Err()
}

// Replace makes a set of exactly these members, of which there is one at least.
func (s Sets) Replace(ctx context.Context, key string, list []string, life time.Duration) error {
	_, err := s.writeOne(ctx, script.SetReplace, key, setArgs(list, life)...)
	return err
}

// maxMemberArgs is the most members that are sent as separate arguments. Some services limit the
// arguments of a command, ElastiCache Serverless to 3,999.
const maxMemberArgs = 1000

// setArgs returns the arguments of a script that changes a set: the TTL, options and members.
func setArgs(list []string, life time.Duration, options ...string) []string {
	if len(list) <= maxMemberArgs {
		return slices.Concat([]string{ttl(life)}, options, list)
	}
	var packed strings.Builder
	for _, member := range list {
		packed.WriteString(strconv.Itoa(len(member)) + ":")
		packed.WriteString(member)
	}
	return slices.Concat([]string{"p" + ttl(life)}, options, []string{packed.String()})
}

// Contains asks Redis for one member of a set that is too big to copy.
func (s Sets) Contains(ctx context.Context, key, member string) (bool, error) {
	m, err := s.client.redis.Query(ctx, "sismember", func(b rueidis.Builder) rueidis.Completed {
		return b.Sismember().Key(s.prefix + key).Member(member).Build()
	})
	if err != nil {
		return false, err
	}
	return m.AsBool()
}

// Size asks Redis for the number of members of a set that is too big to copy.
func (s Sets) Size(ctx context.Context, key string) (int, error) {
	m, err := s.client.redis.Query(ctx, "scard", func(b rueidis.Builder) rueidis.Completed {
		return b.Scard().Key(s.prefix + key).Build()
	})
	if err != nil {
		return 0, err
	}
	size, err := m.AsInt64()
	return int(size), err
}

// Scan reads some members of a set that is too big to copy, about as many as asked for,
// from a cursor on; 0 begins and ends. Those that are there all the time are among them
// at least once.
func (s Sets) Scan(ctx context.Context, key string, cursor uint64, count int) (list []string, next uint64, err error) {
	return s.client.redis.ScanSet(ctx, s.prefix+key, cursor, count)
}

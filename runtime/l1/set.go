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
	"github.com/cocache/cocache/runtime/internal/transport"
	"github.com/cocache/cocache/runtime/policy"
	"github.com/redis/rueidis"
)

// Sets is a namespace whose entries are Redis's own sets. To a reader a set is a value
// whose payload is packed (entry.Members), or empty when the set is too big to copy.
type Sets struct {
	*Namespace
	// Whole is the size up to which a set is copied, whatever its bytes; WholeSet and wholeSetBytes when 0. The embedded server
	// needs it to be that of the biggest set: who scans there misses members when others go.
	Whole int
}

// WholeSet is the size up to which sets are copied.
const WholeSet = 10_000

// wholeSetBytes limits the members of a copied set together. Redis serves nobody else while a script reads them.
const wholeSetBytes = 1 << 20

// SmallSet is the number of members that cost Redis about as much to read as one Question.
const SmallSet = 32

// Question asks for a set's size and for one member, without the others.
type Question struct {
	Member string

	// The answer, if the Reading is a Hit without members:
	Size int
	Has  bool
	// Skipped reports that a read without a Question might have returned the members. The Reading must then not be cached.
	Skipped bool
}

// Glances is false: no plain command reads a set within bounds.
func (Sets) Glances() bool { return false }

// Read reads a set. Of ask, only the Question applies.
func (s Sets) Read(ctx context.Context, key string, ask Ask) (Reading, error) {
	whole, bytes := s.Whole, 0
	if whole == 0 {
		whole, bytes = WholeSet, wholeSetBytes
	}
	most, member, q := whole, "", ask.Question
	if q != nil {
		most, member = min(whole, SmallSet), q.Member
	}
	r, err := s.one(ctx, script.SetRead.Call(s.keys(key), strconv.Itoa(most), strconv.Itoa(bytes), member))
	if err != nil {
		return Reading{}, err
	}
	if q != nil && r.Tag == script.TagMany {
		q.Size, q.Has = int(r.Uint(1)), r.Uint(2) == 1
		q.Skipped = most < q.Size && q.Size <= whole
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
	reading.Entry.Payload = string(entry.PackMembers(r.List(1)))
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
	r, err := s.writeOne(ctx, s.newWrite(script.SetAdd, []string{key}, setArgs(list, life, strconv.Itoa(most))...))
	if err != nil || r.Tag == script.TagFull {
		return 0, err == nil, err
	}
	return int(r.Uint(0)), false, r.Err()
}

// Remove removes members and sets the life of what is left anew.
func (s Sets) Remove(ctx context.Context, key string, list []string, life time.Duration) (changed int, err error) {
	r, err := s.writeOne(ctx, s.newWrite(script.SetRemove, []string{key}, setArgs(list, life)...))
	if err != nil {
		return 0, err
	}
	return int(r.Uint(0)), r.Err()
}

// Replace makes a set of exactly these members, of which there is one at least.
func (s Sets) Replace(ctx context.Context, key string, list []string, life time.Duration) error {
	_, err := s.writeOne(ctx, s.newWrite(script.SetReplace, []string{key}, setArgs(list, life)...))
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

// ContainsEach asks Redis for members of a set that is not copied.
func (s Sets) ContainsEach(ctx context.Context, key string, list []string) ([]bool, error) {
	release, err := s.bulk.Acquire(ctx, len(list)*len(key)+transport.Length(list))
	if err != nil {
		return nil, s.client.redis.Wrap("sismember", err)
	}
	defer release()
	return transport.HasMembers(ctx, s.client.redis, s.prefix+key, list)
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
	bytes := count * MemberBytes
	release, err := s.bulk.Acquire(ctx, bytes)
	if err != nil {
		return nil, 0, s.client.redis.Wrap("sscan", err)
	}
	defer release()
	pages, errs := transport.Do(ctx, s.client.redis, bytes, []setScan{{s.prefix + key, cursor, count}}, sendSetScan)
	return pages[0].Elements, pages[0].Cursor, errs[0]
}

// MemberBytes is what a member is expected to take until Redis has sent it.
const MemberBytes = 1 << 10

// setScan is the command SSCAN.
type setScan struct {
	key    string
	cursor uint64
	count  int
}

func (setScan) Op() string     { return "sscan" }
func (c setScan) Key() string  { return c.key }
func (setScan) ReadOnly() bool { return true }

func sendSetScan(ctx context.Context, conn *transport.Conn, one []setScan) ([]rueidis.ScanEntry, []error) {
	page, err := conn.Do(ctx, conn.B().Sscan().Key(one[0].key).Cursor(one[0].cursor).Count(int64(one[0].count)).Build()).AsScanEntry()
	return []rueidis.ScanEntry{page}, []error{err}
}

package respapi

import (
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/cocache/cocache/host/internal/api/problem"
	"github.com/cocache/cocache/host/internal/server/respapi/resp"
)

func (k *call) add() (reply, error)    { return k.change(k.space.Sets.Add) }
func (k *call) remove() (reply, error) { return k.change(k.space.Sets.Remove) }

// change adds members or removes them; the set lives as long as the namespace says.
func (k *call) change(do func(ctx context.Context, key string, members []string, ttl time.Duration) (int, error)) (reply, error) {
	members, err := k.named()
	if err != nil {
		return nil, err
	}
	changed, err := do(k.writing(), k.key, members, 0)
	return k.counted(changed, err)
}

// named are the members that the command names.
func (k *call) named() ([]string, error) {
	if most := k.limits.MaxBatchKeys; len(k.args) > most {
		return nil, problem.TooLarge("batch-too-large", "limits.max-batch-keys", int64(most))
	}
	members := make([]string, len(k.args))
	for i, arg := range k.args {
		members[i] = string(arg)
	}
	return members, nil
}

func (k *call) counted(n int, err error) (reply, error) {
	if err != nil {
		return nil, k.fault(k.space, err)
	}
	return number(n), nil
}

func (k *call) size() (reply, error) {
	return k.counted(k.space.Sets.Size(k.ctx, k.key))
}

func (k *call) contains() (reply, error) {
	has, err := k.space.Sets.Contains(k.ctx, k.key, string(k.args[0]))
	if err != nil {
		return nil, k.fault(k.space, err)
	}
	return flag(has), nil
}

func (k *call) containsEach() (reply, error) {
	members, err := k.named()
	if err != nil {
		return nil, err
	}
	found, err := k.space.Sets.ContainsEach(k.ctx, k.key, members)
	if err != nil {
		return nil, k.fault(k.space, err)
	}
	return func(w *resp.Writer) {
		w.Array(len(found))
		for _, has := range found {
			w.Int(bit(has))
		}
	}, nil
}

func (k *call) members() (reply, error) {
	members, err := k.space.Sets.Members(k.ctx, k.key)
	if err != nil {
		return nil, k.fault(k.space, err)
	}
	if err := k.fits(members); err != nil {
		return nil, err
	}
	return func(w *resp.Writer) {
		w.Set(len(members))
		bulks(w, members)
	}, nil
}

func bulks(w *resp.Writer, texts []string) {
	for _, text := range texts {
		w.Bulk(text)
	}
}

// fits bounds what one answer may have, and notes its size.
func (k *call) fits(members []string) error {
	for _, member := range members {
		k.served += len(member)
	}
	if int64(k.served) > k.limits.MaxBatchBytes {
		return problem.TooLarge("batch-too-large", "limits.max-batch-bytes", k.limits.MaxBatchBytes)
	}
	return nil
}

// A page of a scan that names no size, and the largest.
const (
	defaultPage = 10
	maxPage     = 10_000
)

// scan is SSCAN key cursor [MATCH pattern] [COUNT n].
func (k *call) scan() (reply, error) {
	cursor, err := strconv.ParseUint(string(k.args[0]), 10, 64)
	if err != nil {
		return nil, refusal("ERR invalid cursor")
	}
	pattern, count, err := scanOptions(k.args[1:])
	if err != nil {
		return nil, err
	}
	page, next, err := k.space.Sets.Scan(k.ctx, k.key, cursor, count)
	if err != nil {
		return nil, k.fault(k.space, err)
	}
	var members []string
	for _, member := range page {
		if pattern.Match(member) {
			members = append(members, member)
		}
	}
	if err := k.fits(members); err != nil {
		return nil, err
	}
	return func(w *resp.Writer) {
		w.Array(2)
		w.Bulk(strconv.FormatUint(next, 10))
		w.Array(len(members))
		bulks(w, members)
	}, nil
}

func scanOptions(args [][]byte) (pattern *Glob, count int, err error) {
	count = defaultPage
	for ; len(args) > 1; args = args[2:] {
		switch strings.ToUpper(string(args[0])) {
		case "MATCH":
			var ok bool
			if pattern, ok = CompileGlob(string(args[1])); !ok {
				return nil, 0, refusal("ERR the pattern is longer than " + strconv.Itoa(MaxGlobBytes) + " bytes")
			}
		case "COUNT":
			if count, err = strconv.Atoi(string(args[1])); err != nil {
				return nil, 0, errNoInteger
			}
			if count < 1 {
				return nil, 0, errSyntax
			}
			count = min(count, maxPage)
		default:
			return nil, 0, errSyntax
		}
	}
	if len(args) > 0 {
		return nil, 0, errSyntax
	}
	return pattern, count, nil
}

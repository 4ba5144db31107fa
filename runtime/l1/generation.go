package l1

// This file reads and writes a cache's record of its generation (I24).

import (
	"context"
	"fmt"

	"github.com/cocache/cocache/runtime/internal/transport"
)

const (
	generationSuffix = "!generation"
	// generationFormat starts with the version of the record.
	generationFormat = "1 %d %d"
)

var setGeneration = NewRecordScript("generation", `redis.call('SET', KEYS[1], ARGV[1]) return {}`)

// RecordedGeneration returns what RecordGeneration has stored for any namespace. A missing or unknown
// record gives zeros. Package cache calls it; applications need not.
func (n *Namespace) RecordedGeneration(ctx context.Context, namespace string) (current, highest uint64, _ error) {
	read := recordRead(n.client.opts.KeyPrefix + "{}" + namespace + generationSuffix)
	stored, errs := transport.Do(ctx, n.client.redis, 0, []recordRead{read}, sendRecordReads)
	if _, err := fmt.Sscanf(stored[0], generationFormat, &current, &highest); err != nil {
		return 0, 0, errs[0]
	}
	return current, highest, nil
}

// RecordGeneration stores the generation that hides the namespace's older entries, and the highest one that
// it has had. Package cache calls it; applications need not.
func (n *Namespace) RecordGeneration(ctx context.Context, current, highest uint64) error {
	_, err := n.client.Eval(ctx, setGeneration, n.name+generationSuffix, fmt.Sprintf(generationFormat, current, highest))
	return err
}

// Cluster reports whether the namespace's keys are spread over the shards of a cluster.
func (n *Namespace) Cluster() bool { return n.client.Cluster() }

package cdc

import (
	"context"

	"github.com/cocache/cocache/runtime/l1"
)

var (
	loadScript = l1.NewRecordScript("checkpoint-load", `return {redis.call('GET', KEYS[1]) or ''}`)
	saveScript = l1.NewRecordScript("checkpoint-save", `redis.call('SET', KEYS[1], ARGV[1]) return {}`)
)

// RedisStore keeps the checkpoint of a source.
func RedisStore(client *l1.Client, s Source) Store {
	return redisStore{client, "!replication:" + s.Name + ":" + s.Slot}
}

type redisStore struct {
	client *l1.Client
	key    string
}

func (s redisStore) Load(ctx context.Context) ([]byte, error) {
	reply, err := s.client.Eval(ctx, loadScript, s.key)
	if err != nil {
		return nil, err
	}
	return []byte(reply[0]), nil
}

func (s redisStore) Save(ctx context.Context, checkpoint []byte) error {
	_, err := s.client.Eval(ctx, saveScript, s.key, string(checkpoint))
	return err
}

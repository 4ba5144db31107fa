package deploy

import (
	"context"
	"crypto/rand"
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/cocache/cocache/host/config/files"
	"github.com/cocache/cocache/runtime/l1"
)

// Redis runs a script on one key; *l1.Client implements it.
type Redis interface {
	Eval(ctx context.Context, s *l1.RecordScript, key string, args ...string) ([]string, error)
}

const (
	// changedKey names the record that changed last, as "v1 ID NAMESPACE PREVIOUS-ID" with random IDs.
	// Instances poll this one key often, and each record only once per heartbeat.
	changedKey = "!deploy-changed"

	// uploadTTL removes an artifact whose deployment was never recorded.
	uploadTTL = 10 * time.Minute
	// chunkBytes keeps a download from delaying other commands on the shared connection.
	chunkBytes = 128 << 10
)

var (
	getScript    = l1.NewRecordScript("deploy-get", `return {redis.call('GET', KEYS[1]) or ''}`)
	deleteScript = l1.NewRecordScript("deploy-delete", `redis.call('DEL', KEYS[1]) return {}`)
	chunkScript  = l1.NewRecordScript("deploy-download", `return {redis.call('GETRANGE', KEYS[1], ARGV[1], ARGV[2])}`)

	swapScript = l1.NewRecordScript("deploy-swap", `
if (redis.call('GET', KEYS[1]) or '') ~= ARGV[1] then return {} end
redis.call('SET', KEYS[1], ARGV[2])
return {'stored'}`)

	announceScript = l1.NewRecordScript("deploy-announce", `
local previous = string.match(redis.call('GET', KEYS[1]) or '', '^v1 (%w+)') or 'none'
redis.call('SET', KEYS[1], 'v1 ' .. ARGV[1] .. ' ' .. ARGV[2] .. ' ' .. previous)
return {}`)

	// An artifact that is already in the history must not get a TTL.
	uploadScript = l1.NewRecordScript("deploy-upload", `
if redis.call('PTTL', KEYS[1]) == -1 then
  redis.call('SET', KEYS[1], ARGV[1])
else
  redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2])
end
return {}`)

	keepScript = l1.NewRecordScript("deploy-keep", `
local ttl = redis.call('PTTL', KEYS[1])
if ttl == -2 then return {} end
if ttl >= 0 then redis.call('PERSIST', KEYS[1]) end
return {'kept'}`)
)

var errNoArtifact = errors.New("its artifact is neither in Redis nor on this instance's disk")

// store is the part of Redis that holds one namespace's record, artifacts and instance reports.
type store struct {
	redis     Redis
	namespace string
}

func (s store) recordKey() string             { return s.namespace + "!deployments" }
func (s store) artifactKey(sum string) string { return s.namespace + "!artifact:" + sum }

// get returns "" for a missing key.
func get(ctx context.Context, redis Redis, key string) (string, error) {
	reply, err := redis.Eval(ctx, getScript, key)
	if err != nil || len(reply) == 0 {
		return "", err
	}
	return reply[0], nil
}

// change is the value of changedKey. It is zero if the key is missing.
type change struct{ id, namespace, previous string }

func lastChange(ctx context.Context, redis Redis) (change, error) {
	text, err := get(ctx, redis, changedKey)
	if fields := strings.Fields(text); len(fields) == 4 {
		return change{fields[1], fields[2], fields[3]}, nil
	}
	return change{id: text}, err
}

// swapRecord replaces the record if it is still old, and then notifies the other instances.
func (s store) swapRecord(ctx context.Context, old, next string) (bool, error) {
	reply, err := s.redis.Eval(ctx, swapScript, s.recordKey(), old, next)
	if err != nil || len(reply) == 0 {
		return false, err
	}
	_, _ = s.redis.Eval(ctx, announceScript, changedKey, rand.Text(), s.namespace) // otherwise they notice at their next heartbeat
	return true, nil
}

// upload stores an artifact, which expires unless keep is called.
func (s store) upload(ctx context.Context, sum string, code []byte) error {
	_, err := s.redis.Eval(ctx, uploadScript, s.artifactKey(sum), string(code), strconv.FormatInt(uploadTTL.Milliseconds(), 10))
	return err
}

// keep removes an artifact's TTL and reports whether the artifact exists.
func (s store) keep(ctx context.Context, sum string) (bool, error) {
	reply, err := s.redis.Eval(ctx, keepScript, s.artifactKey(sum))
	return len(reply) > 0, err
}

func (s store) deleteArtifact(ctx context.Context, sum string) error {
	_, err := s.redis.Eval(ctx, deleteScript, s.artifactKey(sum))
	return err
}

// download returns the artifact of d if it matches the checksum. It deletes a damaged one, so
// that an instance with a good copy restores it.
func (s store) download(ctx context.Context, d Deployment) ([]byte, error) {
	code := make([]byte, 0, d.Bytes)
	for at := 0; at < d.Bytes; at += chunkBytes {
		reply, err := s.redis.Eval(ctx, chunkScript, s.artifactKey(d.SHA256), strconv.Itoa(at), strconv.Itoa(min(at+chunkBytes, d.Bytes)-1))
		if err != nil {
			return nil, err
		}
		if len(reply) == 0 || reply[0] == "" {
			break
		}
		code = append(code, reply[0]...)
	}
	if files.Sum(code) == d.SHA256 {
		return code, nil
	}
	if len(code) > 0 {
		if err := s.deleteArtifact(ctx, d.SHA256); err != nil {
			return nil, err
		}
	}
	return nil, errNoArtifact
}

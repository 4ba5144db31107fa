package deploy

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"slices"
	"strconv"
	"time"

	"github.com/cocache/cocache/host/internal/fleet/records"
	"github.com/cocache/cocache/runtime/l1"
)

const (
	// uploadTTL removes an artifact whose deployment was never recorded.
	uploadTTL = 10 * time.Minute
	// chunkBytes keeps a download from delaying other commands on the shared connection.
	chunkBytes = 128 << 10
)

var (
	get       = records.Getter("deploy-get")
	deleteKey = records.Deleter("deploy-delete")

	chunkScript = l1.NewRecordScript("deploy-download", `return {redis.call('GETRANGE', KEYS[1], ARGV[1], ARGV[2])}`)

	swapScript = l1.NewRecordScript("deploy-swap", `
if (redis.call('GET', KEYS[1]) or '') ~= ARGV[1] then return {} end
redis.call('SET', KEYS[1], ARGV[2])
return {'stored'}`)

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
	redis     records.Redis
	namespace string
}

func (s store) recordKey() string             { return records.Deployments.Key(s.namespace) }
func (s store) artifactKey(sum string) string { return records.Artifact.Key(s.namespace, sum) }

// swapRecord replaces the record if it is still old, and then notifies the other instances.
func (s store) swapRecord(ctx context.Context, old, next string) (bool, error) {
	reply, err := s.redis.Eval(ctx, swapScript, s.recordKey(), old, next)
	if err != nil || len(reply) == 0 {
		return false, err
	}
	_ = announce(ctx, s.redis, s.namespace) // otherwise they notice at their next heartbeat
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
	_, err := deleteKey(ctx, s.redis, s.artifactKey(sum))
	return err
}

// has reports whether an artifact exists with the size that d states.
func (s store) has(ctx context.Context, d Deployment) (bool, error) {
	last := strconv.Itoa(d.Bytes - 1)
	reply, err := s.redis.Eval(ctx, chunkScript, s.artifactKey(d.SHA256), last, last)
	return len(reply) > 0 && reply[0] != "", err
}

// deleteUnused deletes the artifacts that a record's successor no longer has.
func (s store) deleteUnused(ctx context.Context, old, next record) (err error) {
	for _, d := range slices.Concat(old.History, old.Former) {
		if d.SHA256 != "" && !next.uses(d.SHA256) {
			err = errors.Join(err, s.deleteArtifact(ctx, d.SHA256))
		}
	}
	return err
}

// download returns the artifact of d if it matches the checksum.
func (s store) download(ctx context.Context, d Deployment) ([]byte, error) {
	code := bytes.NewBuffer(make([]byte, 0, d.Bytes))
	if err := s.downloadTo(ctx, code, d); err != nil {
		return nil, err
	}
	return code.Bytes(), nil
}

// downloadTo writes the artifact of d to w. After an error, the caller must discard what was written.
// It deletes a damaged artifact, so that an instance with a good copy restores it.
func (s store) downloadTo(ctx context.Context, w io.Writer, d Deployment) error {
	digest, exists := sha256.New(), false
	for at := 0; at < d.Bytes; at += chunkBytes {
		reply, err := s.redis.Eval(ctx, chunkScript, s.artifactKey(d.SHA256), strconv.Itoa(at), strconv.Itoa(min(at+chunkBytes, d.Bytes)-1))
		if err != nil {
			return err
		}
		if len(reply) == 0 || reply[0] == "" {
			break
		}
		exists = true
		if _, err := io.WriteString(io.MultiWriter(w, digest), reply[0]); err != nil {
			return err
		}
	}
	if hex.EncodeToString(digest.Sum(nil)) == d.SHA256 {
		return nil
	}
	if exists {
		if err := s.deleteArtifact(ctx, d.SHA256); err != nil {
			return err
		}
	}
	return errNoArtifact
}

package l1

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"strconv"
	"strings"

	"github.com/cocache/cocache/runtime/internal/script"
)

// The layout of the journal, on which all instances must agree.
const (
	journalCapacity = 16_384 // records
	recordIDSize    = 8
	tagHashSize     = 8
)

// Bookmark is a position in a namespace's journal of tag invalidations. The empty
// Bookmark is in no journal.
type Bookmark string

// Journal holds the tag invalidations after a Bookmark. The zero Journal stands for a
// bookmark that was lost, and contains every tag.
type Journal struct {
	complete bool
	records  string
}

// Contains reports whether the tag may have been invalidated.
func (j Journal) Contains(tag string) bool {
	return !j.complete || strings.Contains(j.records, tagHash(tag))
}

// Bookmark returns the end of the journal. A load takes it before it reads the source.
func (n *Namespace) Bookmark(ctx context.Context) (Bookmark, error) {
	r, err := n.journal(ctx, "bookmark", journalRecord(""))
	if err != nil {
		return "", err
	}
	return Bookmark(r.Text(0)), r.Err()
}

// JournalSince returns the tag invalidations after b.
func (n *Namespace) JournalSince(ctx context.Context, b Bookmark) (Journal, error) {
	r, err := n.journal(ctx, "since", string(b))
	if err != nil || r.Tag != script.TagValue {
		return Journal{}, err
	}
	records := r.Text(0)
	return Journal{complete: r.Err() == nil, records: records}, r.Err()
}

func (n *Namespace) appendJournal(ctx context.Context, tags []string) error {
	var records strings.Builder
	for _, tag := range tags {
		records.WriteString(journalRecord(tag))
	}
	_, err := n.journal(ctx, "append", records.String())
	return err
}

func (n *Namespace) journal(ctx context.Context, op, data string) (script.Reply, error) {
	key := n.client.tagKey(n.name, "") // no tag is empty
	return n.one(ctx, script.Journal.Call([]string{key}, op, data, strconv.Itoa(journalCapacity)))
}

func journalRecord(tag string) string {
	var id [recordIDSize]byte
	_, _ = rand.Read(id[:]) // never fails
	return string(id[:]) + tagHash(tag)
}

func tagHash(tag string) string {
	sum := sha256.Sum256([]byte(tag))
	return string(sum[:tagHashSize])
}

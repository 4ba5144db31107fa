package httpapi

import (
	"net/http"
	"sync"
	"sync/atomic"
	"unsafe"

	"github.com/cocache/cocache/host/internal/api/httpmsg"
	"github.com/cocache/cocache/host/internal/api/jsonform"
	"github.com/cocache/cocache/host/internal/api/problem"
	"github.com/cocache/cocache/host/internal/server/request"
	"github.com/cocache/cocache/internal/buffers"
	"github.com/cocache/cocache/internal/recovery"
	"github.com/cocache/cocache/runtime/cache"
	"github.com/cocache/cocache/runtime/httpvalue"
	"github.com/cocache/cocache/runtime/policy"
)

// batchGet reads keys together; each has the status that it would have alone.
func (c *call) batchGet() *problem.Problem {
	var want cache.Want
	keys, refused := c.readKeys(func(d jsonform.Document) jsonform.Members {
		return jsonform.Members{"onlyIfCached": func() error { return d.Bool("onlyIfCached", &want.Held) }}
	})
	if refused != nil {
		return refused
	}
	if want, refused = c.awaitPosition(want); refused != nil {
		return refused
	}
	return c.Repeat(func() *problem.Problem { return c.readBatch(keys, want) })
}

func (c *call) readBatch(keys []jsonform.Name, want cache.Want) *problem.Problem {
	var found []cache.Item
	if want != (cache.Want{}) || c.query.Has(request.HeaderParameter) { // the load of a batch has only keys
		found = c.readEach(bytesOf(keys), want)
	} else {
		found = c.space.Reader.GetAll(c.ReadContext(), bytesOf(keys))
	}
	if err := c.Request.Context().Err(); err != nil {
		return problem.Of(c.Request.Context(), err)
	}
	if c.Hold(sizeOf(found)) {
		c.warnOfVariant(keys, found)
		c.answerRead(keys, found, want)
	}
	return nil
}

// warnOfVariant judges a batch by its first key.
func (c *call) warnOfVariant(keys []jsonform.Name, found []cache.Item) {
	if c.space.HTTP != nil && len(keys) > 0 {
		if warning := c.space.HTTP.VariantWarning(c.Request.Context(), bytesOf(keys[:1])[0], found[0].Lookup); warning != "" {
			c.setHeader("Cocache-Warning", warning)
		}
	}
}

// sizeOf returns the memory of a batch's results.
func sizeOf(items []cache.Item) int {
	size := len(items) * int(unsafe.Sizeof(cache.Item{}))
	for i := range items {
		size += len(items[i].Lookup.Value)
	}
	return size
}

// peeksPerBatch bounds the round trips of one batch that are under way at once.
const peeksPerBatch = 16

// readEach reads the keys one by one, because GetAll takes no cache.Want.
func (c *call) readEach(keys []string, want cache.Want) []cache.Item {
	ctx := c.ReadContext()
	items := make([]cache.Item, len(keys))
	var taken atomic.Int64
	queue := make(chan int, len(keys))
	for i := range keys {
		queue <- i
	}
	close(queue)
	var workers sync.WaitGroup
	for range min(peeksPerBatch, len(keys)) {
		workers.Go(func() {
			for i := range queue {
				if most := c.limits.MaxBatchBytes; taken.Load() > most || buffers.HolderOf(ctx).Refused() {
					items[i].Err = cache.TooMuch(most)
					continue
				}
				items[i].Lookup, items[i].Err = recovery.Result("read of a batch", func() (cache.Lookup, error) {
					return c.space.Reader.Read(ctx, keys[i], want)
				})
				taken.Add(int64(len(items[i].Lookup.Value)))
				buffers.Count(ctx, len(items[i].Lookup.Value))
			}
		})
	}
	workers.Wait()
	return items
}

// answerRead writes items until their values would pass max-batch-bytes; a
// client asks again for those from there on.
func (c *call) answerRead(keys []jsonform.Name, found []cache.Item, want cache.Want) {
	out := c.startItems()
	left, full := c.limits.MaxBatchBytes, false
	for i, key := range keys {
		c.client.TakeTurn(c.kind, 2) // an estimate: encoding an item counts as reading two keys
		answer, value := c.readItem(key, &found[i], want)
		left -= int64(len(value.Bytes))
		if full = full || left < 0; full {
			answer, value = c.failed(key, problem.TooLarge("batch-too-large", "limits.max-batch-bytes", c.limits.MaxBatchBytes)), jsonform.Value{}
		}
		out.Write(answer, value)
		c.countServed(len(value.Bytes))
	}
	out.End()
}

// readItem is one key's part of the answer; the value has no form when there is none.
func (c *call) readItem(key jsonform.Name, found *cache.Item, want cache.Want) (answer jsonform.Item, value jsonform.Value) {
	isResponse := found.Lookup.ContentType == httpvalue.ContentType
	if found.Err == nil && isResponse {
		found.Lookup, found.Err = found.Lookup.Content(policy.Raw)
	}
	if found.Err != nil {
		return c.failed(key, c.readFault(found.Err, want.Held)), value
	}
	answer = jsonform.Item{Key: key, Status: http.StatusOK}
	refused := missing(found.Lookup, want)
	if refused == nil {
		value = jsonform.Value{Form: jsonform.FormOf(c.space.CodecOf()), Bytes: found.Lookup.Value}
		if !isResponse {
			refused = unfit(value)
		} else if !value.Fits() { // the codec does not restrict a response's body
			value.Form = jsonform.B64
		}
	}
	if refused != nil {
		answer, value = c.failed(key, refused), jsonform.Value{}
	}
	if answer.Status == http.StatusOK || answer.Status == http.StatusNotFound {
		answer.Source, answer.TTL = found.Lookup.Source.String(), jsonform.TTL{Left: found.Lookup.TTL, IsSet: true}
		answer.CacheStatus = httpmsg.CacheStatus(found.Lookup)
		answer.Version = version(c.space, found.Lookup)
	}
	if answer.Status == http.StatusOK {
		answer.ContentType, answer.ETag = found.Lookup.ContentType, etag(c.space, found.Lookup)
	}
	return answer, value
}

// unfit is the problem of a value that cannot stand in the answer: written to Redis by
// others, or under another codec.
func unfit(v jsonform.Value) *problem.Problem {
	if v.Fits() {
		return nil
	}
	return &problem.Problem{Status: http.StatusInternalServerError, Code: "internal",
		Detail: "the stored value is not valid for the namespace's codec"}
}

// startItems begins the answer of a batch, from here on a 200.
func (c *call) startItems() *jsonform.Items {
	c.start("application/json", "no-store")
	return jsonform.Start(c)
}

// failed is the item of a key that was not done.
func (c *call) failed(key jsonform.Name, p *problem.Problem) jsonform.Item {
	if p.Cause != nil {
		c.LogProblem(p)
	}
	if p.Code != "batch-too-large" { // which only tells the client to ask for the rest
		c.CountError(p)
	}
	return jsonform.Item{Key: key, Status: p.Status, Code: p.Code, Detail: c.TextForClient(p.Detail),
		LoaderCode: p.LoaderCode, OutcomeUnknown: p.OutcomeUnknown}
}

// batchInvalidate drops keys together.
func (c *call) batchInvalidate() *problem.Problem {
	keys, refused := c.readKeys(nothingElse)
	if refused != nil {
		return refused
	}
	gone := c.space.Invalidator.InvalidateAll(c.writing(), bytesOf(keys))
	out := c.startItems()
	for i, key := range keys {
		item := c.written(key, gone[i].Err)
		if gone[i].Queued {
			item.Status = http.StatusAccepted
		}
		out.Write(item, jsonform.Value{})
	}
	out.End()
	return nil
}

// written is the item of a write.
func (c *call) written(key jsonform.Name, err error) jsonform.Item {
	if err != nil {
		return c.failed(key, problem.Of(c.writing(), err))
	}
	return jsonform.Item{Key: key, Status: c.writeStatus()}
}

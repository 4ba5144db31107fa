package httpapi

import (
	"errors"

	"github.com/cocache/cocache/host/internal/api/httpmsg"
	"github.com/cocache/cocache/host/internal/api/jsonform"
	"github.com/cocache/cocache/host/internal/api/problem"
	"github.com/cocache/cocache/internal/textfile"
	"github.com/cocache/cocache/runtime/codec"
	"github.com/cocache/cocache/runtime/policy"
)

// jsonBody reads a body of keys or members. The type is asked for because a web page
// can send any other across sites without being asked itself.
func (c *call) jsonBody() (jsonform.Document, *problem.Problem) {
	var none jsonform.Document
	given, refused := httpmsg.BodyType(c.Request)
	if refused != nil {
		return none, refused
	}
	if given == "" || codec.CheckContentType(policy.JSON, given) != nil {
		return none, problem.UnsupportedMedia("send the JSON body with the header Content-Type: application/json")
	}
	limit := c.limits.MaxBatchBytes
	text, refused := c.body(limit, problem.TooLarge("batch-too-large", "limits.max-batch-bytes", limit))
	if refused != nil {
		return none, refused
	}
	d, err := jsonform.ReadStrict(textfile.TrimBOM(text))
	return d, bodyFault(err)
}

// body reads the whole body, from who may still send it at its end.
func (c *call) body(limit int64, over *problem.Problem) ([]byte, *problem.Problem) {
	text, refused := httpmsg.ReadBody(c.Unwrap(), c.Request, limit, over, c.hold)
	if refused == nil {
		refused = c.stillMay()
	}
	return text, refused
}

// hold takes room for so much of the body, until the request has been served.
func (c *call) hold(bytes int64) *problem.Problem {
	err := c.held.Take(c.space.Inflight, bytes, c.limits.MaxInflightBytes)
	if err == nil {
		err = c.AdmitBody(bytes)
	}
	if err != nil {
		return problem.Of(c.Request.Context(), err)
	}
	return nil
}

// noBody is body where one would mean nothing.
func (c *call) noBody() *problem.Problem {
	if refused := httpmsg.NoBody(c.Unwrap(), c.Request); refused != nil {
		return refused
	}
	return c.stillMay()
}

// bound is how many elements a body may have, and which setting says so.
type bound struct {
	code, limit string
	most        int
}

func (c *call) perBatch() bound {
	return bound{"batch-too-large", "limits.max-batch-keys", c.limits.MaxBatchKeys}
}

// oneMore refuses an element too many before it is read.
func (b bound) oneMore(have int) error {
	if have >= b.most {
		return problem.TooLarge(b.code, b.limit, int64(b.most))
	}
	return nil
}

// readNames reads {"keys": […]}, or whatever they are called, with further members
// beside it.
func (c *call) readNames(called string, most bound, further func(jsonform.Document) jsonform.Members) ([]jsonform.Name, *problem.Problem) {
	d, refused := c.jsonBody()
	if refused != nil {
		return nil, refused
	}
	var all []jsonform.Name
	known := further(d)
	known[called] = func() error {
		return d.Array(called, func() error {
			if err := most.oneMore(len(all)); err != nil {
				return err
			}
			all = append(all, jsonform.Name{})
			return all[len(all)-1].ReadElement(d, called, len(all)-1)
		})
	}
	err := d.Object("the body", known, called)
	return all, bodyFault(err)
}

// readKeys reads the keys of a batch, and takes them from the quota.
func (c *call) readKeys(further func(jsonform.Document) jsonform.Members) ([]jsonform.Name, *problem.Problem) {
	keys, refused := c.readNames("keys", c.perBatch(), further)
	if refused == nil {
		refused = c.take(len(keys))
	}
	return keys, refused
}

func nothingElse(jsonform.Document) jsonform.Members { return jsonform.Members{} }

func bytesOf(names []jsonform.Name) []string {
	all := make([]string, len(names))
	for i, n := range names {
		all[i] = n.Bytes
	}
	return all
}

// bodyFault is the problem of a body that could not be read.
func bodyFault(err error) *problem.Problem {
	var p *problem.Problem
	switch {
	case err == nil:
		return nil
	case errors.As(err, &p):
		return p
	default:
		return problem.InvalidRequest(err.Error())
	}
}

package admin

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/cocache/cocache/host/internal/verify"
	"github.com/cocache/cocache/host/problem"
	"github.com/cocache/cocache/runtime/units"
)

type (
	// VerifyOptions are the size, rate and settle time of a verification.
	VerifyOptions = verify.Options
	// Verification counts the sampled keys by outcome, and lists stale ones.
	Verification = verify.Report
	// StaleKey is the key of a stale entry.
	StaleKey = verify.Key
)

// Verifier compares a sample of a namespace's entries with its source.
type Verifier interface {
	Verify(ctx context.Context, o VerifyOptions) (Verification, error)
}

// ErrVerifying is returned by a Verifier that is already running.
var ErrVerifying = errors.New("this instance is already verifying the namespace")

const (
	maxVerifySample = 100_000
	maxVerifyRate   = 10_000
	maxVerifySettle = 10 * time.Minute
)

func (c *call) verify() *problem.Problem {
	if c.space.Verifier == nil {
		return c.wrongType("verify", "only a cache with a loader has a source to compare with")
	}
	o, err := c.verifyOptions()
	if err != nil {
		return problem.InvalidRequest(err.Error())
	}
	report, err := c.space.Verifier.Verify(c.r.Context(), o)
	switch {
	case errors.Is(err, ErrVerifying):
		return &problem.Problem{Status: http.StatusConflict, Code: "verify-in-progress", Detail: err.Error()}
	case errors.Is(err, ErrEnding):
		return problem.Draining()
	case err != nil:
		return problem.Of(c.r.Context(), err)
	}
	return c.answer(report)
}

func (c *call) verifyOptions() (o VerifyOptions, err error) {
	if o.Sample, err = c.countParameter("sample", 1000, maxVerifySample); err != nil {
		return o, err
	}
	if o.Rate, err = c.countParameter("rate", 100, maxVerifyRate); err != nil {
		return o, err
	}
	if o.Settle = 2 * time.Second; c.query.Has("settle") {
		if o.Settle, err = units.ParseDuration(c.query.Get("settle")); err != nil || o.Settle <= 0 || o.Settle > maxVerifySettle {
			return o, errors.New("settle must be a duration from 1ms to 10m, such as 5s")
		}
	}
	return o, nil
}

func (c *call) countParameter(name string, byDefault, limit int) (int, error) {
	if !c.query.Has(name) {
		return byDefault, nil
	}
	n, err := strconv.Atoi(c.query.Get(name))
	if err != nil || n < 1 || n > limit {
		return 0, fmt.Errorf("%s must be a whole number from 1 to %d", name, limit)
	}
	return n, nil
}

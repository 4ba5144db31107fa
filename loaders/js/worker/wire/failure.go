package wire

import (
	"context"
	"errors"

	"github.com/cocache/cocache/loaders/capability"
	"github.com/cocache/cocache/loaders/js/guest"
	"github.com/cocache/cocache/runtime/loader"
)

// sort is what an error is on the way. Of any that is not named here the text
// arrives.
type sort uint8

const (
	none sort = iota
	ofLoader
	ofSyntax
	stopped
	displaced
	other
	ofNetwork
)

// failure is an error taken apart.
type failure struct {
	sort   sort
	loader loader.Error
	syntax guest.SyntaxError
	text   string
}

func takeApart(err error) failure {
	if err == nil { // before the variables, which are allocated
		return failure{}
	}
	var ofTenant *loader.Error
	var syntax *guest.SyntaxError
	var network *capability.NetworkError
	switch {
	case errors.As(err, &ofTenant):
		return failure{sort: ofLoader, loader: *ofTenant}
	case errors.As(err, &syntax):
		return failure{sort: ofSyntax, syntax: *syntax}
	case errors.As(err, &network):
		return failure{sort: ofNetwork, text: err.Error()}
	case errors.Is(err, guest.ErrDisplaced):
		return failure{sort: displaced}
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return failure{sort: stopped}
	}
	return failure{sort: other, text: err.Error()}
}

func (f failure) err() error {
	switch f.sort {
	case ofLoader:
		e := f.loader
		return &e
	case ofSyntax:
		e := f.syntax
		return &e
	case displaced:
		return guest.ErrDisplaced
	case stopped:
		return context.Canceled
	case other:
		return errors.New(f.text)
	case ofNetwork:
		return &capability.NetworkError{Err: errors.New(f.text)}
	}
	return nil
}

func (c *coder) failure(err *error) {
	var f failure
	if !c.reading {
		f = takeApart(*err)
	}
	number(c, &f.sort)
	switch f.sort {
	case none, stopped, displaced:
	case ofLoader:
		c.loaderError(&f.loader)
	case ofSyntax:
		c.syntaxError(&f.syntax)
	case other, ofNetwork:
		c.line(&f.text)
	default:
		c.fail()
	}
	if c.reading {
		*err = f.err()
	}
}

func (c *coder) loaderError(e *loader.Error) {
	number(c, &e.Kind)
	c.line(&e.Message)
	c.line(&e.Code)
	c.line(&e.Limit)
	c.line(&e.Value)
	number(c, &e.After)
	c.text(&e.Stack)
	if c.reading {
		e.Stack = loader.CleanStack(e.Stack)
	}
	if e.Kind > loader.BadKey || e.After < 0 {
		c.fail()
	}
}

func (c *coder) syntaxError(e *guest.SyntaxError) {
	c.line(&e.File)
	number(c, &e.Line)
	number(c, &e.Column)
	c.line(&e.Message)
}

// line is a text that is shown to people. A hostile worker need not have
// cleaned it.
func (c *coder) line(s *string) {
	c.text(s)
	if c.reading {
		*s = loader.Clean(*s)
	}
}

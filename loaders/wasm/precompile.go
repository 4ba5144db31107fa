package wasm

import (
	"context"
	"errors"
	"fmt"
)

// Precompile validates a module and compiles it into the directory of spec.Library, where a later
// Open in any process finds it. It does not run the module.
func Precompile(ctx context.Context, spec Spec) error {
	if err := precompile(ctx, &spec); err != nil {
		return fmt.Errorf("compile wasm module %s: %w", spec.Name, err)
	}
	return nil
}

func precompile(ctx context.Context, spec *Spec) error {
	if err := spec.complete(); err != nil {
		return err
	}
	program, release, err := spec.Library.borrow(ctx, spec)
	if err != nil {
		return err
	}
	return errors.Join(spec.settleABI(program.gated), release())
}

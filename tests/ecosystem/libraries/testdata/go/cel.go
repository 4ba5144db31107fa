//case:key [1, 2, 3].map(n, n * n).filter(n, n > 1)
//case:key timestamp("2024-02-28T23:00:00Z") + duration("36h")

package main

import (
	"fmt"

	"github.com/google/cel-go/cel"
)

func load(key string) ([]byte, error) {
	env, err := cel.NewEnv()
	if err != nil {
		return nil, err
	}
	ast, issues := env.Compile(key)
	if err := issues.Err(); err != nil {
		return nil, err
	}
	program, err := env.Program(ast)
	if err != nil {
		return nil, err
	}
	value, _, err := program.Eval(cel.NoVars())
	if err != nil {
		return nil, err
	}
	return fmt.Append(nil, value), nil
}

//case:ci
//case:key 19.99
//case:key -0.005
//case:key 123456789012345678901234567890.123456789

package main

import (
	"fmt"

	"github.com/shopspring/decimal"
)

func load(key string) ([]byte, error) {
	amount, err := decimal.NewFromString(key)
	if err != nil {
		return nil, err
	}
	compounded := amount.Mul(decimal.NewFromFloat(1.0375).Pow(decimal.NewFromInt(30)))
	third := amount.DivRound(decimal.NewFromInt(3), 20)
	return fmt.Appendln(nil, compounded, compounded.StringFixedBank(2), third, amount.InexactFloat64()), nil
}

// This module only pins the cases' dependencies. Each case is built in a project of its own.
module cases

go 1.26.0

require (
	github.com/golang-jwt/jwt/v5 v5.4.0
	github.com/shopspring/decimal v1.6.0
	github.com/yuin/goldmark v1.8.8
)

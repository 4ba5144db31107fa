package postgres

import (
	"context"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

// columnType identifies a type by its output function, which a domain shares with its base type.
type columnType struct {
	output string // of the elements, if it is an array
	array  bool
}

const (
	typeCacheKey = "cocache.types"
	typeQuery    = `select t.oid, coalesce(e.typoutput, t.typoutput)::text, e.oid is not null
		from pg_catalog.pg_type t left join pg_catalog.pg_type e
			on e.oid = t.typelem and e.typdelim = ',' and t.typoutput = 'pg_catalog.array_out'::regproc
		where t.oid = any($1)`
)

// columnTypes reads unknown types from the catalog, because enums, domains and their arrays have no
// fixed OIDs. The cache belongs to the connection, since another server may use other OIDs.
func columnTypes(ctx context.Context, conn *pgconn.PgConn, columns []pgconn.FieldDescription) ([]columnType, error) {
	cache, ok := conn.CustomData()[typeCacheKey].(map[uint32]columnType)
	if !ok {
		cache = map[uint32]columnType{}
		conn.CustomData()[typeCacheKey] = cache
	}
	var unknown []string
	for _, c := range columns {
		if _, ok := cache[c.DataTypeOID]; !ok {
			unknown = append(unknown, strconv.FormatUint(uint64(c.DataTypeOID), 10))
		}
	}
	if len(unknown) > 0 {
		oids := []byte("{" + strings.Join(unknown, ",") + "}")
		result := conn.ExecParams(ctx, typeQuery, [][]byte{oids}, nil, nil, nil).Read()
		if result.Err != nil {
			return nil, result.Err
		}
		for _, row := range result.Rows {
			if oid, err := strconv.ParseUint(string(row[0]), 10, 32); err == nil {
				cache[uint32(oid)] = columnType{output: string(row[1]), array: string(row[2]) == "t"}
			}
		}
	}
	types := make([]columnType, len(columns))
	for i, c := range columns {
		types[i] = cache[c.DataTypeOID]
	}
	return types, nil
}

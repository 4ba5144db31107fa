// SQL queries. A value is encoded as u8 kind, u32 size, data.

import { VALUE_ARRAY, VALUE_BYTES, VALUE_HEADER, VALUE_NULL, VALUE_RETRY, VALUE_TEXT, hostQuery } from "./abi";
import { check, readAll } from "./host";
import { bytes, text } from "./text";

/** A parameter or a column value. */
export class SqlValue {
  constructor(
    /** One of the VALUE constants. */
    readonly kind: u32,
    /** The bytes of a bytea, and the exact text of any other type except an array. */
    readonly data: Uint8Array,
  ) {}

  /** A NULL parameter. */
  static null(): SqlValue {
    return new SqlValue(VALUE_NULL, new Uint8Array(0));
  }

  /** A parameter whose type PostgreSQL infers, like that of a quoted literal. */
  static text(value: string): SqlValue {
    return new SqlValue(VALUE_TEXT, bytes(value));
  }

  /** A bytea parameter. */
  static bytes(value: Uint8Array): SqlValue {
    return new SqlValue(VALUE_BYTES, value);
  }

  /** An array parameter, as for "id = any($1)". */
  static array(elements: SqlValue[]): SqlValue {
    return new SqlValue(VALUE_ARRAY, encode(elements));
  }

  get isNull(): bool {
    return this.kind == VALUE_NULL;
  }

  toString(): string {
    return text(this.data);
  }

  /** The elements of an array; empty for any other value. */
  elements(): SqlValue[] {
    return this.kind == VALUE_ARRAY ? decode(this.data) : [];
  }
}

/** Why a query failed. */
export class QueryError {
  constructor(
    /** The SQLSTATE. */
    readonly code: string,
    readonly message: string,
    /** True if a retry may succeed. */
    readonly temporary: bool,
  ) {}
}

/** The result of a query. Reading a failed one throws, so that a failure is never taken for no rows. */
export class Table {
  /** @hidden */
  constructor(private values: SqlValue[]) {}

  /** Null if the query succeeded. */
  get error(): QueryError | null {
    const first = this.values[0];
    if (first.kind == VALUE_ARRAY) return null;
    const line = first.toString();
    const space = line.indexOf(" ");
    return new QueryError(line.substring(0, space), line.substring(space + 1), first.kind == VALUE_RETRY);
  }

  columns(): string[] {
    this.check();
    return this.values[0].elements().map<string>((name: SqlValue) => name.toString());
  }

  rows(): SqlValue[][] {
    this.check();
    return this.values.slice(1).map<SqlValue[]>((row: SqlValue) => row.elements());
  }

  private check(): void {
    const error = this.error;
    if (error) throw new Error(error.message);
  }
}

/** Runs one read-only statement on a database in loader.allow.databases. */
export function query(database: string, sql: string, params: SqlValue[] = []): Table {
  const d = bytes(database);
  const s = bytes(sql);
  const p = encode(params);
  const handle = hostQuery(d.dataStart, d.byteLength, s.dataStart, s.byteLength, p.dataStart, p.byteLength);
  check("query", handle);
  return new Table(decode(readAll("query", handle)));
}

function encode(values: SqlValue[]): Uint8Array {
  let size = 0;
  for (let i = 0; i < values.length; i++) size += VALUE_HEADER + values[i].data.byteLength;
  const out = new Uint8Array(size);
  for (let i = 0, at = 0; i < values.length; i++) {
    const data = values[i].data;
    out[at] = <u8>values[i].kind;
    store<u32>(out.dataStart + at, data.byteLength, 1);
    out.set(data, at + VALUE_HEADER);
    at += VALUE_HEADER + data.byteLength;
  }
  return out;
}

function decode(b: Uint8Array): SqlValue[] {
  const values = new Array<SqlValue>();
  for (let at = 0; at < b.byteLength; ) {
    const start = at + <i32>VALUE_HEADER;
    const end = start + load<i32>(b.dataStart + at, 1);
    values.push(new SqlValue(b[at], b.slice(start, end)));
    at = end;
  }
  return values;
}

// The loader that the tests talk to, in AssemblyScript. See build.sh.

import {
  Context,
  ERR_DEADLINE,
  Init,
  LEVEL_INFO,
  Response,
  Result,
  SqlValue,
  VALUE_ARRAY,
  absent,
  bytes,
  error,
  failure,
  fetch,
  fetchWith,
  get,
  header,
  handle,
  handleAll,
  log,
  query,
  random,
  respond,
  retry,
  secret,
  setting,
  startFetch,
  text,
  traceparent,
  value,
} from "cocache";

export * from "cocache/exports";

@external("wasi_snapshot_preview1", "poll_oneoff")
declare function poll_oneoff(subscriptions: usize, events: usize, count: u32, written: usize): i32;

handle(load);
handleAll(loadAll);

function loadAll(keys: Uint8Array[], ctx: Context): Result[] {
  const results = new Array<Result>();
  for (let i = 0; i < keys.length; i++) {
    const key = String.UTF8.decode(keys[i].buffer);
    if (key == "short") break;
    results.push(key == "leave-out" ? absent() : load(keys[i], ctx));
  }
  return results;
}

function load(key: Uint8Array, ctx: Context): Result {
  const slash = key.indexOf(0x2f);
  if (slash < 0) return fixed(text(key), ctx);
  const verb = text(key.slice(0, slash));
  const rest = key.slice(slash + 1);
  if (verb == "echo") {
    const result = rest.length % 2 == 0 ? value(rest) : value(rest.buffer);
    rest.fill(0); // the SDK has its own copy
    return result;
  }
  if (verb == "tags") return value("x").tags(text(rest).split(","));
  if (verb == "absent-tags") return absent().tags(text(rest).split(","));
  if (verb == "query") return select(text(rest));
  if (verb == "size") return size(I32.parseInt(text(rest)));
  if (verb == "sleep") return sleep(U32.parseInt(text(rest)));
  if (verb == "setting") return found(setting(text(rest)));
  if (verb == "secret") return found(secret(text(rest)));
  if (verb == "get") {
    const v = get("orgs", rest);
    return v ? value(v) : absent();
  }
  if (verb == "respond") {
    const result = respond(418, [["x-word", text(rest)], ["connection", "close"]], bytes("tea\n\npot"));
    return text(rest) == "once" ? result.noStore() : result;
  }
  if (verb == "post") return post(text(rest));
  if (verb == "impatient") return describe(fetchWith(text(rest), { timeout: 200 }));
  if (verb == "follow" || verb == "manual" || verb == "error") return describe(fetchWith(text(rest), { redirect: verb }));
  if (verb == "grpc") return callGRPC(rest[0], text(rest.slice(1)));
  if (verb == "log") {
    log(LEVEL_INFO, text(rest));
    return value("ok");
  }
  if (verb == "fetch") {
    const r = fetch(text(rest));
    return r.ok ? value(r.bytes()) : error("", r.failure ? r.error : `status ${r.status}`);
  }
  return error("", "no such key");
}

function fixed(key: string, ctx: Context): Result {
  if (key == "empty") return value("");
  if (key == "absent") return absent();
  if (key == "absent-ttl") return absent().ttl(7000);
  if (key == "retry") return retry("try later", 3000);
  if (key == "error") return error("E_LUCK", "no such luck");
  if (key == "ttl") return value("x").ttl(300000);
  if (key == "ttl-forever") return value("x").forever();
  if (key == "ttl-zero") return value("x").ttl(0);
  if (key == "version") return value("x").version(U64.MAX_VALUE);
  if (key == "no-store") return value("x").noStore();
  if (key == "background") return value(ctx.background.toString());
  if (key == "previous") return value(ctx.previousVersion.toString());
  if (key == "deadline") return value(ctx.deadline.toString());
  if (key == "header") return found(header("X-User"));
  if (key == "traceparent") return found(traceparent());
  if (key == "random") return value(random(16));
  if (key == "type") return value("x").contentType("image/png");
  if (key == "nonsense") return error("", "an error with a version").version(1);
  if (key == "crash") throw new Error("out of luck");
  while (key == "spin") {}
  return error("", "no such key");
}

function found(text: string | null): Result {
  return text === null ? absent() : value(text);
}

function describe(r: Response): Result {
  if (r.failure == ERR_DEADLINE) return value("fallback");
  if (r.failure) return error("", r.error);
  const location = r.header("location");
  return value(`${r.status} ${location ? location : ""}`);
}

function callGRPC(service: u8, url: string): Result {
  const body = bytes("\0\0\0\0\x03\n\x01" + String.fromCharCode(service));
  const r = fetchWith(url, { method: "POST", headers: [["content-type", "application/grpc"], ["te", "trailers"]], body });
  const status = r.trailer("grpc-status");
  return status ? value(concat(bytes(status + " "), r.bytes())) : error("", r.error);
}

// Has two requests under way at once and answers what came of them.
function post(url: string): Result {
  const init: Init = { method: "POST", headers: [["X-Word", "hello"]], body: bytes("body") };
  const pending = [startFetch(url, init), startFetch(url, init)];
  let out = "";
  for (let i = 0; i < pending.length; i++) {
    const r = pending[i].response();
    if (r.header("x-answer") != "yes") return error("", `failure ${r.failure}`);
    out += `${r.status} ${r.text()}\n`;
  }
  return value(out);
}

function select(sql: string): Result {
  const buffer = new Uint8Array(2);
  buffer[1] = 0xff;
  const blob = SqlValue.bytes(buffer);
  buffer.fill(0);
  const array = SqlValue.array([SqlValue.text('a"b'), SqlValue.null()]);
  const table = query("main", sql, [SqlValue.text("7"), SqlValue.null(), blob, array]);
  const e = table.error;
  if (e) return failure(e);
  let out = bytes(table.columns().join(" ") + " ");
  const rows = table.rows();
  for (let i = 0; i < rows.length; i++) out = concat(out, show(SqlValue.array(rows[i])));
  return value(out);
}

function show(v: SqlValue): Uint8Array {
  let out = bytes(`${v.kind}(`);
  if (v.kind != VALUE_ARRAY) out = concat(out, v.data);
  const elements = v.elements();
  for (let i = 0; i < elements.length; i++) out = concat(out, show(elements[i]));
  return concat(out, bytes(")"));
}

function concat(a: Uint8Array, b: Uint8Array): Uint8Array {
  const both = new Uint8Array(a.length + b.length);
  both.set(a);
  both.set(b, a.length);
  return both;
}

function size(n: i32): Result {
  const b = new Uint8Array(n);
  for (let i = 0; i < n; i++) b[i] = <u8>(i % 251);
  return value(b);
}

function sleep(ms: u32): Result {
  const subscription = new StaticArray<u64>(6);
  subscription[2] = 1; // the monotonic clock
  subscription[3] = <u64>ms * 1000000;
  const event = new StaticArray<u64>(4);
  const written = new StaticArray<u32>(1);
  poll_oneoff(changetype<usize>(subscription), changetype<usize>(event), 1, changetype<usize>(written));
  return value("slept");
}

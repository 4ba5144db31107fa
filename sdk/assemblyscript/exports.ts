// What the host calls, and the frames that it writes and reads. All integers
// are little endian and nothing is aligned, which suits Wasm's loads and stores.

import {
  FLAG_BACKGROUND,
  REQUEST_RECORD,
  RESPONSE_RECORD,
  TLV_CONTENT_TYPE,
  TLV_ERROR_CODE,
  TLV_HEADER,
  TLV_TAG,
  hostNowMs,
} from "./abi";
import { Context, Result, loadBatch, loadOne } from "./index";

// The two buffers that the host writes and reads. They are kept here, so that
// the collector lets them live between the calls of the exports.
let request = new ArrayBuffer(0);
let response = new ArrayBuffer(0);

/** Says which version of the ABI this is; it is never called. */
export function cocache_abi_v1(): void {}

export function cocache_alloc(size: u32): usize {
  if (<u32>request.byteLength < size) request = new ArrayBuffer(size);
  return changetype<usize>(request);
}

export function cocache_load(frame: usize, size: u32): u64 {
  return respond(loadEach(new Request(frame)));
}

export function cocache_load_all(frame: usize, size: u32): u64 {
  const r = new Request(frame);
  const results = loadBatch(r.keys, new Context(r.background, r.deadline, 0));
  if (!results) return respond(loadEach(r));
  if (results.length != r.keys.length) throw new Error(`${results.length} results for ${r.keys.length} keys`);
  return respond(results);
}

function loadEach(r: Request): Result[] {
  const results = new Array<Result>();
  for (let i = 0; i < r.keys.length; i++) {
    results.push(loadOne(r.keys[i], new Context(r.background, r.deadline, r.previousVersions[i])));
  }
  return results;
}

/**
 * The request's frame: u16 size of this header, u8 kind, u8 flags, u32 budget in
 * milliseconds, u32 count of keys, u32 reserved. Then for each key: u32 size of
 * what follows, u32 size of the key, u64 previous version, key. What a newer host
 * adds behind the header or a key is stepped over.
 */
class Request {
  background: bool;
  deadline: i64;
  keys: Uint8Array[] = [];
  previousVersions: u64[] = [];

  constructor(frame: usize) {
    this.background = (load<u8>(frame, 3) & (<u8>FLAG_BACKGROUND)) != 0;
    this.deadline = hostNowMs() + load<u32>(frame, 4);
    let record = frame + load<u16>(frame);
    for (let left = load<u32>(frame, 8); left > 0; left--) {
      const key = new Uint8Array(load<u32>(record, 4));
      memory.copy(key.dataStart, record + REQUEST_RECORD, key.byteLength);
      this.keys.push(key);
      this.previousVersions.push(load<u64>(record, 8));
      record += 4 + load<u32>(record);
    }
  }
}

// The response's frame: for each key u32 status, u32 ttl, u64 version, u32 size of
// the body, u32 size of the TLVs, body, TLVs.
function respond(results: Result[]): u64 {
  let size: u32 = 0;
  for (let i = 0; i < results.length; i++) {
    const r = results[i];
    size += RESPONSE_RECORD + r.body.byteLength + tlvsSize(r);
  }
  const hasRoom = results.length == 1 && results[0].body.byteOffset == RESPONSE_RECORD && <u32>results[0].body.buffer.byteLength >= size;
  response = hasRoom ? results[0].body.buffer : new ArrayBuffer(size); // see copiedValue
  let to = changetype<usize>(response);
  for (let i = 0; i < results.length; i++) to = writeAnswer(to, results[i]);
  return ((<u64>changetype<usize>(response)) << 32) | size;
}

function writeAnswer(to: usize, r: Result): usize {
  store<u32>(to, r.status);
  store<u32>(to, r.ttlMs, 4);
  store<u64>(to, r.versionOf, 8);
  store<u32>(to, r.body.byteLength, 16);
  store<u32>(to, tlvsSize(r), 20);
  to = write(to + RESPONSE_RECORD, r.body);
  to = writeTLV(writeTLV(to, TLV_CONTENT_TYPE, r.contentTypeOf), TLV_ERROR_CODE, r.code);
  // An empty tag is an error, which the host must see.
  for (let i = 0; i < r.tagsOf.length; i++) to = writeRequiredTLV(to, TLV_TAG, r.tagsOf[i]);
  return to;
}

function tlvsSize(r: Result): u32 {
  let size = tlvSize(r.contentTypeOf) + tlvSize(r.code);
  for (let i = 0; i < r.tagsOf.length; i++) size += TLV_HEADER + r.tagsOf[i].byteLength;
  return size;
}

function write(to: usize, b: Uint8Array): usize {
  memory.copy(to, b.dataStart, b.byteLength);
  return to + b.byteLength;
}

// A TLV that is empty is left out.
function tlvSize(b: Uint8Array): u32 {
  return b.byteLength == 0 ? 0 : TLV_HEADER + b.byteLength;
}

function writeTLV(to: usize, type: u32, b: Uint8Array): usize {
  return b.byteLength == 0 ? to : writeRequiredTLV(to, type, b);
}

function writeRequiredTLV(to: usize, type: u32, b: Uint8Array): usize {
  store<u32>(to, type);
  store<u32>(to, b.byteLength, 4);
  return write(to + TLV_HEADER, b);
}

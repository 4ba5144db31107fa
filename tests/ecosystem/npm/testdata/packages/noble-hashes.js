import { blake3 } from "@noble/hashes/blake3.js"
import { sha512 } from "@noble/hashes/sha2.js"
import { keccak_256 } from "@noble/hashes/sha3.js"
import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils.js"

export async function load(key) {
  return [blake3, sha512, keccak_256].map((hash) => bytesToHex(hash(utf8ToBytes(key))))
}

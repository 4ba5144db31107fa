import { gunzipSync, gzipSync, strFromU8, strToU8 } from "fflate"

export async function load() {
  const packed = gzipSync(strToU8("grüße ".repeat(50)), { mtime: 0 })
  return [[...packed], strFromU8(gunzipSync(packed))]
}

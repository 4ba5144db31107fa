import { Buffer } from "node:buffer"
import { EventEmitter, on } from "node:events"
import path from "node:path"
import { parse } from "querystring"
import { promisify } from "node:util"
import Required from "../required.cjs"

export async function load(key) {
  const emitter = new EventEmitter(), events = on(emitter, "word")
  emitter.emit("word", key)
  for await (const [word] of events) {
    const later = promisify((callback) => callback(null, word))
    return [await later(), Buffer.from("é").toString("base64"), path.join("a", "../b"), { ...parse("a=1&a=2") }, new Required() instanceof EventEmitter]
  }
}

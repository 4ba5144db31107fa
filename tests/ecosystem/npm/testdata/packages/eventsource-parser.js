import { EventSourceParserStream } from "eventsource-parser/stream"

export async function load(key, ctx) {
  const { base } = ctx.settings
  const { body } = await fetch(base + "/events/")
  const events = []
  for await (const event of body.pipeThrough(new TextDecoderStream()).pipeThrough(new EventSourceParserStream())) events.push(event)
  return events
}

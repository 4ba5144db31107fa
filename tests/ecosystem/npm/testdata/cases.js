/** Returns a load function that runs named cases. A key that is a name selects that case. A case that throws fails the load. */
export const suite = (cases) => async (key, ctx) => {
  const results = {}
  for (const [name, run] of Object.entries(cases)) {
    if (Object.hasOwn(cases, key) && key !== name) continue
    try {
      results[name] = await run(ctx.settings.base, ctx)
    } catch (error) {
      throw new Error(`${name}: ${error.stack}`, { cause: error })
    }
  }
  return results
}

/** Returns the name of the error that each function throws or rejects with. */
export const errors = (...attempts) => Promise.all(attempts.map((f) => Promise.resolve().then(f).then(() => "no error", (e) => e.name)))

export const bytes = (...values) => new Uint8Array(values)
export const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms))

export async function collect(stream) {
  const chunks = []
  for await (const chunk of stream) chunks.push(typeof chunk === "string" ? chunk : [...chunk])
  return chunks
}

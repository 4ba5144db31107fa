import OpenAI from "openai"

export async function load(key, ctx) {
  const { base } = ctx.settings
  const request = { model: "m", messages: [{ role: "user", content: key }] }
  const client = (baseURL) => new OpenAI({ apiKey: "test", baseURL }).chat.completions
  const results = [await client(base).create(request)]
  for await (const chunk of await client(base + "/events").create({ ...request, stream: true })) results.push(chunk)
  return results
}

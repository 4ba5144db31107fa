// Uses all that the typings offer. It is compiled by tsc and run by the engine.
import type { Context, KeyFunction, Loader, Response, Result } from "../../../sdk/js/cocache"

function known(what: boolean): void {
  if (!what) throw new Error("not as the typings say")
}

async function read(r: Response): Promise<string> {
  known(r.ok && r.status === 200 && r.url !== "" && r.headers.has("x-a") && r.headers.get("X-A") === "1" && r.headers.entries().length > 0)
  return r.text()
}

async function ask(ctx: Context): Promise<void> {
  const url = ctx.settings.url ?? ""
  known((await read(await ctx.fetch(url))) === "7")
  const all = await Promise.all([
    ctx.fetch(url, { method: "POST", headers: { "x-b": "2" }, body: "text", redirect: "follow" }).then((r) => r.json()),
    ctx.fetch(url, { body: new Uint8Array(1), method: "PUT", redirect: "manual" }).then((r) => r.bytes()),
    ctx.fetch(url, { redirect: "error" }).then((r) => r.arrayBuffer()),
  ])
  known(all[0] === 7 && all[1].length === 1 && all[2].byteLength === 1)
  known((await ctx.get("other", "k")) === "v" && (await ctx.get("other", new Uint8Array(1))) === null)
}

function answers(ctx: Context): Result[] {
  return [
    ctx.value({ a: [1, 2n, null, true] }, { ttl: "5m", version: 7n, noStore: true }), ctx.value(null, { version: "7" }),
    ctx.bytes("1", { contentType: "application/json" }), ctx.bytes(new Uint8Array([49])), ctx.bytes(new Uint8Array([49]).buffer, { version: 7 }),
    ctx.absent(), ctx.absent({ ttl: "forever", version: 1, tags: ["a"] }), ctx.retry(), ctx.retry("later", { after: "1s" }),
  ]
}

function platform(): void {
  const u = new URL("/b?c=d", "http://a.example")
  u.searchParams.append("e", "f")
  known(u.href === "http://a.example/b?c=d&e=f" && URL.canParse("x") === false && [...new URLSearchParams({ a: "b" })].length === 1)
  known(new TextDecoder().decode(new TextEncoder().encode("é")) === "é" && atob(btoa("a")) === "a")
  known(crypto.randomUUID().length === 36 && crypto.getRandomValues(new Uint8Array(4)).length === 4)
}

const derive: KeyFunction = (left, ctx) => (ctx.background ? null : left.org)

export default {
  async load(key: string, ctx: Context) {
    known(ctx.namespace === "every" && !ctx.background && ctx.deadline > Date.now() && ctx.previousVersion === 5n && ctx.secrets.s === "t")
    known((await derive({ org: 5n }, ctx)) === 5n)
    await ask(ctx)
    platform()
    for (const log of [ctx.log, console]) {
      log.debug("a", 1)
      log.info({ key })
      log.warn([])
      log.error(new Error("no error"))
    }
    await ctx.sleep(1)
    return answers(ctx)[0] ?? null
  },
  loadAll(keys: string[], ctx: Context) {
    return new Map(keys.map((key) => [key, ctx.value(key)]))
  },
} satisfies Loader

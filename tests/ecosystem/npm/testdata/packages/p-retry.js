import retry from "p-retry"

export async function load(key, ctx) {
  const { base } = ctx.settings
  return retry(async (attempt) => [attempt, (await fetch(base + (attempt < 3 ? "/close" : "/"))).status], { minTimeout: 1 })
}

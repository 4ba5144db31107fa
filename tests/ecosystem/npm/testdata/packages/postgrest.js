import { PostgrestClient } from "@supabase/postgrest-js"

export async function load(key, ctx) {
  const { base } = ctx.settings
  return await new PostgrestClient(base, { fetch: ctx.fetch }).from("users").select("id").eq("id", key)
}

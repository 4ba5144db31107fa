//case:key /?name=tea
//case:key /?name=cr%C3%A8me,%20br%C3%BBl%C3%A9e

import { createClient } from "@supabase/supabase-js"

export default {
  async fetch(request, env) {
    const name = new URL(request.url).searchParams.get("name")
    const client = createClient(`${env.origin}/api`, "anon-key")
    const { data } = await client.from("items").select("id, name").eq("name", name).order("id").limit(5).throwOnError()
    return Response.json(data)
  },
}

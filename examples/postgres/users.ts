import type { Context } from "../../sdk/js/cocache"

export default {
  async load(key: string, ctx: Context) {
    if (!/^\d{1,9}$/.test(key)) return null
    const id = Number(key)
    const [user] = await ctx.query("main", "select id, org_id, name from users where id = $1", [id])
    // "Not found" has the tag too, so that an insert invalidates it.
    const tags = [`user:${id}`]
    return user ? ctx.value(user, { tags }) : ctx.absent({ tags })
  },
}

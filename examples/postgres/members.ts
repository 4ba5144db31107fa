import type { Context } from "../../sdk/js/cocache"

export default {
  async load(key: string, ctx: Context) {
    // Only PostgreSQL's own spelling of the number is invalidated, so there are no other keys.
    if (!/^[1-9]\d{0,8}$/.test(key)) return null
    const rows = await ctx.query("main", "select name from users where org_id = $1 order by name", [key])
    return rows.map((row) => row.name)
  },
}

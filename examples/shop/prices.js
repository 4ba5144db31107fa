// A nightly export of prices. Each row carries its version at export time, so a
// load never overwrites a price that has been updated since.
const exported = new Map([
  ["K-1", { cents: 2900, version: 10 }],
  ["T-7", { cents: 4500, version: 10 }],
])

export default {
  load(key, ctx) {
    const row = exported.get(key)
    return row ? ctx.value({ cents: row.cents }, { version: row.version }) : null
  },
}

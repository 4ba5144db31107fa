// What an operator can do to a namespace. Each is confirmed by its name, and the outcome is
// told wherever on the page the reader is by then.

import { namespacePath } from "./api.js"
import { askToken, confirmed } from "./dialogs.js"
import { some } from "./format.js"

const DERIVED = ["cache", "versioned-cache"] // whose every value can be loaded again

const clear = {
  path: "clear-local",
  label: "Clear local cache",
  title: (name) => `Clear the local cache of ${name}?`,
  text: "This clears L2 on this instance only. No data is lost: the next reads go to Redis.",
  doing: "clearing local cache…",
  done: () => "local cache cleared",
}
const invalidate = {
  path: "invalidate-all",
  label: "Invalidate all",
  grave: true,
  title: (name) => `Invalidate all keys of ${name}?`,
  text: "This removes every entry from Redis and from all instances. Each key is reloaded on its next read, which increases the load on the origin.",
  doing: "invalidating all keys…",
  done: ({ invalidated }) => `${some(invalidated, "key")} invalidated`,
}

// actionsOf are those that a type has: a join keeps nothing, and a store the only copy.
export function actionsOf(type) {
  if (!type || type === "join") return []
  return DERIVED.includes(type) ? [clear, invalidate] : [clear]
}

export async function carryOut(action, name, api, notices) {
  if (!(await confirmed({ title: action.title(name), text: action.text, action: action.label }))) return
  const tell = notices.tell(`${name}: ${action.doing}`)
  for (;;) {
    try {
      return tell(`${name}: ${action.done(await api.post(namespacePath(name, `/${action.path}`)))}`)
    } catch (problem) {
      const other = problem.refused && (await askToken(problem.message, { needed: false }))
      if (!other) return tell(`${name}: ${action.label.toLowerCase()} failed: ${problem.message}`)
      api.use(other)
    }
  }
}

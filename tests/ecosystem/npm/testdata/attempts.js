import { suite } from "./cases.js"

/** Returns each function's result, or "throws". */
export const attempts = (...functions) => functions.map((f) => {
  try {
    return f()
  } catch {
    return "throws"
  }
})

/** Returns a seeded generator of integers below its argument. */
export function seeded(state) {
  return (limit) => {
    state = (state * 48271) % 2147483647
    return state % limit
  }
}

/** Is like suite for results with buffers, which a loader cannot return as JSON. */
export const suiteAsJSON = (cases) => async (key, ctx) => JSON.parse(JSON.stringify(await suite(cases)(key, ctx)))

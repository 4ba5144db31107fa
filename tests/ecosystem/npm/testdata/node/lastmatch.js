import { suite } from "../cases.js"

const seen = () => [RegExp.$1, RegExp.$2, RegExp.lastMatch, RegExp.lastParen, RegExp.leftContext, RegExp.rightContext, RegExp.input].join("|")

const methods = {
  exec: (text, pattern) => pattern.exec(text),
  test: (text, pattern) => pattern.test(text),
  match: (text, pattern) => text.match(pattern),
  matchAll: (text, pattern) => pattern.global && [...text.matchAll(pattern)],
  search: (text, pattern) => text.search(pattern),
  replace: (text, pattern) => text.replace(pattern, "$&"),
  "replace with a function": (text, pattern) => text.replace(pattern, () => RegExp.$1),
  split: (text, pattern) => text.split(pattern),
  "split with a limit": (text, pattern) => text.split(pattern, 4),
}

/** Runs a method after another match, which must remain if the method finds none. */
function observe(method, source, flags, lastIndex) {
  const pattern = Object.assign(new RegExp(source, flags), { lastIndex })
  ;/(earlier)/.test("an earlier match")
  const result = method("1a😀2ü3b4.", pattern)
  return JSON.stringify([source, flags, lastIndex, result, result?.indices, pattern.lastIndex, seen()])
}

const table = (allFlags) => Object.entries(methods).flatMap(([name, method]) =>
  ["(\\d)([a-z])?", "(?<n>\\d)", "(none)"].flatMap((source) =>
    allFlags.flatMap((flags) => [0, 4].map((lastIndex) => `${name} ${observe(method, source, flags, lastIndex)}`))))

export const load = suite({
  "every method": () => table(["", "g", "y", "gy", "gu"]),
  "the flags d and v": () => table(["d", "dg", "gv", "g"]),
  "a frozen pattern": () => ["a1b2c".split(Object.freeze(/(\d)/g)), seen(), "a1".replace(Object.freeze(/(a)/), ""), seen()],
})

// Generates regular expressions around surrogates, and records what each method does with them.

/** Returns helpers that draw from a seeded xorshift generator. */
function generator(seed) {
  let state = Math.imul(seed, 0x9e3779b1) | 1
  const below = (n) => {
    state ^= state << 13
    state ^= state >>> 17
    state ^= state << 5
    return (state >>> 8) % n
  }
  const pick = (list) => list[below(list.length)]
  const repeat = (min, max, make) => Array.from({ length: min + below(max - min + 1) }, make)
  return { below, pick, repeat }
}

const surrogates = [0xd800, 0xd83c, 0xd83d, 0xd83d, 0xdbff, 0xdc00, 0xde00, 0xde00, 0xde01, 0xdfff]
const units = [...surrogates, ...surrogates, 0x41, 0x61, 0x62, 0xe9, 0xd7ff, 0xe000, 0xfffd]
const pairs = ["😀", "😁", "🌀", "\u{10000}", "\u{10ffff}", "\u{4d83d}", "\u{50000}"]
const escape = (unit) => `\\u${unit.toString(16).padStart(4, "0")}`

function randomPattern({ below, pick, repeat }, unicode, ignoreCase) {
  const write = (unit) => pick([escape, escape, String.fromCharCode, unicode ? (u) => `\\u{${u.toString(16)}}` : escape])(unit)
  const character = () => below(4) ? write(pick(units)) : pick(pairs)
  const range = () => [pick(units), pick(units)].sort((a, b) => a - b).map(write).join("-")
  const common = ["\\d", "\\s", "\\x61", "\\cJ", "\\\\", "\\/"]
  // With the i flag, the engine takes about 20 ms to compile a class that reaches U+10FFFF.
  if (!ignoreCase) common.push("\\W", "\\S", unicode ? `${write(pick(units))}-\\u{10ffff}` : "\\^")
  const oddity = () => pick(unicode ? [...common, "\\p{L}"] : [...common, "\\141", "\\c", "\\u", "\\😀", "\\\ud83d", "-", "\\k"])
  const member = () => pick([character, range, range, range, oddity])()
  const set = () => `[${below(3) ? "" : "^"}${repeat(1, 3, member).join("")}]`
  const quantifier = () => below(3) ? "" : pick(["*", "+", "?", "{2}", "{1,2}", "{2,}"]) + pick(["", "", "?"])
  const atom = () => pick([character, character, character, set, set, set, oddity, () => "."])()

  // Three things are left out, because the engine's captures differ from Node's for any text:
  // captures in a repeated group, captures in a lookaround, and repeated groups that can be empty.
  let groups = 0
  const term = (depth, captures) => {
    switch (depth > 0 ? below(12) : -1) {
      case 0: return `(?:${alternatives(depth - 1, captures)})`
      case 1: return `(?:${repeat(1, 3, () => repeat(1, 2, atom).join("")).join("|")})${quantifier()}`
      case 2: return `(${pick(["?=", "?!", "?<=", "?<!"])}${alternatives(depth - 1, false)})`
      case 3: return captures ? `(${(groups++, below(4)) ? "" : `?<g${groups}>`}${alternatives(0, false)})` : atom()
      case 4: return groups > 0 ? `(?:\\${1 + below(groups)})` : pick(["^", "$", "\\b"])
      default: return atom() + quantifier()
    }
  }
  const alternatives = (depth, captures) => repeat(1, below(2) ? 1 : 3, () => repeat(1, 3, () => term(depth, captures)).join("")).join("|")
  // With the u flag, Node.js departs from the standard for empty matches next to a pair.
  return unicode ? `(?=[^])(?:${alternatives(2, true)})[^]` : alternatives(2, true)
}

const asLiteral = (pattern, flags) => `/${pattern}/${flags}`

/** The ways to make a regular expression. */
const builders = [
  (pattern, flags) => new RegExp(pattern, flags),
  (pattern, flags) => RegExp(pattern, flags),
  (pattern, flags) => new RegExp(new RegExp(pattern, flags.includes("u") ? "u" : ""), flags),
  (pattern, flags) => new (class extends RegExp {})(pattern, flags),
  (pattern, flags) => /x/.compile(pattern, flags),
]
// The engine shows a lone surrogate in code as an escape, so these get only well-formed patterns.
const codeBuilders = [
  (pattern, flags) => eval(asLiteral(pattern, flags)),
  (pattern, flags) => globalThis.eval(asLiteral(pattern, flags)),
  (pattern, flags) => new Function(`return ${asLiteral(pattern, flags)}`)(),
]

const describe = (match) => match && [match.index, ...match, match.groups && { ...match.groups }]

const methods = {
  exec: (regexp, text) => [describe(regexp.exec(text)), describe(regexp.exec(text))],
  test: (regexp, text) => regexp.test(text),
  match: (regexp, text) => describe(text.match(regexp)),
  matchAll: (regexp, text) => Array.from(regexp.global ? text.matchAll(regexp) : regexp[Symbol.matchAll](text), describe),
  replace: (regexp, text) => text.replace(regexp, "<$&$1>"),
  replaceAll: (regexp, text) => regexp.global && text.replaceAll(regexp, (match) => `<${match.length}>`),
  search: (regexp, text) => text.search(regexp),
  split: (regexp, text) => text.split(regexp),
}

function runCase(seed) {
  const random = generator(seed), { below, pick, repeat } = random
  const unicode = below(5) === 0
  const flags = [..."gims"].filter(() => below(3) === 0).join("") + (unicode ? "u" : "") + (below(5) ? "" : "y")
  const pattern = randomPattern(random, unicode, flags.includes("i"))
  const wellFormed = Array.from(pattern).every((c) => c.length === 2 || !surrogates.includes(c.charCodeAt(0)))
  const build = pick(wellFormed ? [...builders, ...codeBuilders] : builders)
  const results = { pattern, flags }
  let regexp
  try {
    regexp = build(pattern, flags)
  } catch (error) {
    return { ...results, error: error.name }
  }
  results.shown = [regexp.source, regexp.flags, `${regexp}`]
  for (let i = 0; i < 3; i++) {
    const text = repeat(0, 8, () => below(2) ? pick(pairs) : String.fromCharCode(pick(units))).join("")
    for (const [name, run] of Object.entries(methods)) {
      regexp.lastIndex = unicode ? 0 : below(3)
      results[`${name} ${text}`] = [regexp.lastIndex, run(regexp, text), regexp.lastIndex]
    }
    if (unicode || i > 0) continue
    results[`strings ${text}`] = [describe(text.match(pattern)), text.search(pattern), Array.from(text.matchAll(pattern), describe)]
  }
  return results
}

/** Returns the results of the cases with the given seeds, each under a name that describes it. JSON escapes lone surrogates. */
export function runCases(first, count) {
  const all = {}
  for (let seed = first; seed < first + count; seed++) {
    const { pattern, flags, ...results } = runCase(seed)
    all[`seed ${seed}: ${JSON.stringify(pattern)} ${flags}`] = Object.entries(results).map((entry) => JSON.stringify(entry))
  }
  return all
}

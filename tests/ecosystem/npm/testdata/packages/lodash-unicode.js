import { capitalize, pad, size, split, toArray, trim, truncate, words } from "lodash-es"

const texts = ["a😀", "ab😀cdef", "😀😁😂🤣😃😄😅", "👩‍👩‍👧 and 👍🏽 in 🇩🇪, ❤️"]

export const load = () => texts.map((text) => [
  toArray(text), truncate(text, { length: 6 }), truncate(text, { length: 9, separator: /,? +/ }),
  size(text), split(text, ""), words(text), pad(text, 9, "🌀"), trim(text, "😀"), capitalize(text),
])

// @ts-check
// Key lookup: what each tier holds for a key, and what the next read would do.

import { namespacePath } from "./api.js"
import { element } from "./element.js"
import { flat } from "./facts.js"

/**
 * Encodes a key for keys-b64, which also takes the empty key and those that a browser would treat as a relative path.
 * @param {string} key
 */
function base64url(key) {
  const binary = Array.from(new TextEncoder().encode(key), (byte) => String.fromCharCode(byte)).join("")
  return btoa(binary).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "") || "="
}

/**
 * Lists the tags or the dependencies of an entry.
 * @param {string} kind
 * @param {{ namespace?: string, tag?: unknown, key?: unknown, state: string }[]} [witnesses]
 */
function witnessFacts(kind, witnesses = []) {
  return witnesses.map(({ namespace, tag, key, state }) =>
    [kind, `${namespace ? `${JSON.stringify(tag ?? key)} in ${namespace}` : "in a namespace that the token cannot see"}, ${state}`])
}

export class LookupCard {
  #api
  #namespace
  #latest = 0 // the number of the lookup whose answer is awaited
  #key = element("input", { "aria-label": "Key", placeholder: "Key", autocomplete: "off", spellcheck: "false" })
  #result = element("div", { role: "status" })

  /**
   * @param {import("./api.js").Api} api
   * @param {string} namespace
   */
  constructor(api, namespace) {
    this.#api = api
    this.#namespace = namespace
    const submit = (/** @type {SubmitEvent} */ event) => {
      event.preventDefault()
      void this.#lookUp(this.#key.value)
    }
    this.element = element("section", { class: "card", id: "lookup" }, element("h2", {}, "Key lookup"),
      element("form", { submit }, this.#key, element("button", {}, "Explain")), this.#result)
  }

  /** @param {string} key */
  async #lookUp(key) {
    const number = ++this.#latest
    const parts = await this.#api.get(namespacePath(this.#namespace, `/keys-b64/${base64url(key)}/explain`)).then(
      ({ next, why, pendingInvalidation, l2, flight, l1, tags, dependencies, backoff, circuitOpen }) => {
        const facts = flat({ key, "next read": next, why, "pending invalidation": pendingInvalidation, l2: l2 ?? "no entry", ...(flight && { flight }), l1 })
        if (backoff !== undefined) facts.push(["backoff", `${backoff} s`])
        if (circuitOpen !== undefined) facts.push(["circuit open", `${circuitOpen} s`])
        facts.push(...witnessFacts("tag", tags), ...witnessFacts("depends on", dependencies))
        return element("dl", {}, ...facts.flatMap((/** @type {string[]} */ [name, text]) => [element("dt", {}, name), element("dd", {}, text)]))
      },
      (problem) => element("p", { "data-is": "alarm" }, `The lookup failed: ${problem.message}`),
    )
    if (number === this.#latest) this.#result.replaceChildren(parts)
  }
}

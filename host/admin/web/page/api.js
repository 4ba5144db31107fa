// The service's admin API, asked as any client does. The token lives in this object
// and nowhere else: it is gone with the page.

// Problem is an answer that is not the one asked for; status 0 when there was none.
export class Problem extends Error {
  constructor(status, message, code = "") {
    super(message)
    this.status = status
    this.code = code
  }

  // refused is true when another token could help.
  get refused() {
    return this.status === 401 || this.status === 403
  }
}

const PATIENCE = 10_000 // ms for an answer that somebody watches

export class Api {
  #token = ""

  use(token) {
    this.#token = token
  }

  get trusted() {
    return this.#token !== ""
  }

  get(path) {
    return this.#ask(path, { signal: AbortSignal.timeout(PATIENCE) })
  }

  // post may take long: invalidating all keys of a namespace visits each.
  post(path) {
    return this.#ask(path, { method: "POST" })
  }

  async #ask(path, options) {
    const headers = this.#token ? { Authorization: `Bearer ${this.#token}` } : {}
    let response
    try {
      response = await fetch(`admin/v1/${path}`, { ...options, headers, cache: "no-store" })
      if (response.ok) return response.status === 204 ? {} : await response.json()
    } catch (fault) {
      throw new Problem(0, { TimeoutError: "no response in 10 seconds", SyntaxError: "the response is not valid JSON" }[fault.name] ?? "no response")
    }
    throw await problemOf(response)
  }
}

async function problemOf(response) {
  const said = await response.json().catch(() => ({})) // something in between may answer in HTML
  return new Problem(response.status, said.detail || said.title || `status ${response.status}`, said.code)
}

// namespacePath is where a namespace's own answers are.
export const namespacePath = (name, rest = "") => `namespaces/${encodeURIComponent(name)}${rest}`

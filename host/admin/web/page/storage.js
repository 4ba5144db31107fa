// @ts-check
// A namespace's use of its storage quota.

import { element, marks, write } from "./element.js"
import { bytes, count, percent } from "./format.js"

/** @typedef {{maxBytes: number, usedBytes: number, measured: boolean, refused: number}} Storage */

export class StorageCard {
  #meter = element("meter", { "aria-label": "Storage quota used", high: 0.9, optimum: 0 })
  #use = element("p")
  #refused = element("p", { class: "hint" })
  element = element("section", { class: "card", id: "storage", hidden: true }, element("h2", {}, "Storage quota"), this.#meter, this.#use, this.#refused)

  /** @param {Storage | undefined} storage undefined without a quota */
  draw(storage) {
    this.element.hidden = !storage
    if (!storage) return
    const { usedBytes, maxBytes, measured, refused } = storage
    marks(this.#meter, { value: usedBytes / maxBytes, hidden: measured ? null : "" })
    const share = usedBytes > maxBytes ? "over the limit" : percent(usedBytes / maxBytes)
    write(this.#use, measured ? `${bytes(usedBytes)} of ${bytes(maxBytes)} (${share})` : `Not measured yet; the limit is ${bytes(maxBytes)}`)
    write(this.#refused, `Writes and fills refused by this instance: ${count(refused)}`)
  }
}

import { camelCase, cloneDeep, debounce, groupBy, merge, template } from "lodash-es"

export async function load(key) {
  const debounced = await new Promise((resolve) => debounce(resolve, 2)(key))
  return [debounced, camelCase("Grüße aus Köln"), groupBy([1.1, 1.2, 2], Math.floor), merge(cloneDeep({ a: [1] }), { b: 2 }), template("<%- a %>")({ a: "<" })]
}

// Finds the entries of a FormData by name, so that a loop over all names takes linear time.

/** An index costs as much as a few searches, and each removal needs a new one. */
const searchesBeforeIndex = 8;

/** @type {WeakMap<object, {searches: number, indexed: number, byName: Map<string, unknown[]>}>} */
const indexes = new WeakMap();

/**
 * The owner may append to entries, and change their values. Any other change needs a new array.
 * @template {[string, unknown]} Entry
 * @param {Entry[]} entries @param {string} name
 * @returns {readonly Entry[]}
 */
function named(entries, name) {
  const index = indexes.get(entries) ?? { searches: 0, indexed: 0, byName: new Map() };
  if (index.searches === 0) indexes.set(entries, index);
  if (++index.searches <= searchesBeforeIndex) return entries.filter((entry) => entry[0] === name);
  for (; index.indexed < entries.length; index.indexed++) {
    const entry = entries[index.indexed], same = index.byName.get(entry[0]);
    if (same) same.push(entry);
    else index.byName.set(entry[0], [entry]);
  }
  return /** @type {Entry[]} */ (index.byName.get(name) ?? []);
}

module.exports = { named };

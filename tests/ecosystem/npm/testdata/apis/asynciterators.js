const generatorPrototype = Object.getPrototypeOf(
  /* istanbul ignore next */
  async function* () {},
).prototype
const iteratorPrototype = Object.getPrototypeOf(generatorPrototype)

async function* numbers() { yield 1 }

export async function load() {
  let left = 2, sum = 0
  const own = Object.setPrototypeOf({ next: async () => ({ done: left === 0, value: left-- }) }, iteratorPrototype)
  for await (const n of own) sum += n
  return {
    "an object that inherits from it is iterable": sum,
    "generators inherit from it": Object.prototype.isPrototypeOf.call(iteratorPrototype, numbers()),
    "it is not the prototype of all objects": iteratorPrototype !== Object.prototype,
    tag: String(numbers()),
  }
}

// The functions that package workaround calls in place of operators.

/** @type {{pow(x: number, y: number): number}} */
const { pow } = require("native");

/** @param {number} base @param {number} exponent either may have any type */
function power(base, exponent) {
  const x = base++, y = exponent++; // converts each to a number or a BigInt
  return typeof x === "number" && typeof y === "number" ? pow(x, y) : x ** y;
}

module.exports = { __cocacheOperators: { power, same: (/** @type {unknown} */ value) => value } };

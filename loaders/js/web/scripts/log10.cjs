// Go's Log10 is inexact for some powers of ten, so code that counts digits would be off by one.

const { define } = require("./define.cjs");

const { log10: approximate, round } = Math;

define(Math, {
  /** @param {number} value */
  log10(value) {
    const x = +value, result = approximate(x), exponent = round(result);
    return Number(`1e${exponent}`) === x && exponent > -308 ? exponent : result; // subnormals are too imprecise
  },
});

// A CommonJS package expects the class itself.
module.exports = class extends require("events") {}

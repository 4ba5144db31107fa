// RegExp.$1 and its relatives. Replacing exec makes every method of the engine call it, and disables their fast paths.

/** @type {{calledByPlatform(): boolean}} */
const native = require("native");
const { define } = require("./define.cjs");

const { exec } = RegExp.prototype;
let last = { groups: [""], input: "", index: 0 };

define(RegExp.prototype, {
  /** @param {string} text */
  exec(text) {
    const match = exec.call(this, text);
    if (match && !native.calledByPlatform()) last = { groups: match.slice(), input: match.input, index: match.index };
    return match;
  },
});

/** @param {string[]} names @param {() => string | undefined} read */
function defineGetter(names, read) {
  for (const name of names) Object.defineProperty(RegExp, name, { get: () => read() ?? "", configurable: true });
}

for (let i = 1; i <= 9; i++) defineGetter([`$${i}`], () => last.groups[i]);
defineGetter(["input", "$_"], () => last.input);
defineGetter(["lastMatch", "$&"], () => last.groups[0]);
defineGetter(["lastParen", "$+"], () => last.groups.slice(1).pop());
defineGetter(["leftContext", "$`"], () => last.input.slice(0, last.index));
defineGetter(["rightContext", "$'"], () => last.input.slice(last.index + last.groups[0].length));

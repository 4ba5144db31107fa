// A key names a workload, a word, how often the text repeats that word, and a serial number.

const words = { ascii: "Koln ", latin: "Köln ", astral: "K😀n ", surrogate: "K\ud800n " };

function count(next) {
  let n = 0;
  while (next()) n++;
  return n;
}

// Each returns the number of words.
const workloads = {
  matchAll: (text) => [...text.matchAll(/\S+/g)].length,
  exec: (text, word = /(\S)\S*/g) => count(() => word.exec(text)),
  test: (text, word = /\S+ /y) => count(() => word.test(text)),
  tokenizer(text) {
    const tokens = [/\d+/y, /"[^"]*"/uy, / /y, /\S+/y];
    let at = 0;
    return count(() => at = tokens.find((token) => (token.lastIndex = at, token.test(text)))?.lastIndex) / 2;
  },
};

export function load(key) {
  const [name, word, repeats] = key.split("-");
  return workloads[name](words[word].repeat(Number(repeats)));
}

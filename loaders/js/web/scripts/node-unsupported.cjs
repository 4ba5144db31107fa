// The errors of APIs that scripts can name but not use.

const noSockets = "a loader cannot open sockets, so use fetch";

/** @type {Record<string, string | undefined>} by module */
const alternatives = {
  crypto: "use crypto.subtle",
  fs: "a loader has no files, so import the data",
  zlib: "use CompressionStream, DecompressionStream or a package such as fflate",
  WebSocket: noSockets, dgram: noSockets, dns: noSockets, net: noSockets, tls: noSockets,
  http: noSockets, https: noSockets, http2: noSockets,
};

/**
 * Returns a function that throws when it is called or constructed. A class can extend it.
 * @param {string} name such as "fs.readFile"
 * @returns {() => never}
 */
function unsupported(name) {
  return function () {
    const alternative = alternatives[name.replace(/[./].*/, "")];
    const error = new Error(`${name} is not supported by cocache${alternative ? `; ${alternative}` : ""}`);
    throw Object.assign(error, { code: "ERR_METHOD_NOT_IMPLEMENTED" });
  };
}

// Some clients of HTTP APIs refuse to start without the class WebSocket.
module.exports = { unsupported, WebSocket: unsupported("WebSocket") };

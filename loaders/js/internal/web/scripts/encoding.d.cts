// The part has no script. encoding.go defines its classes.
declare const encoding: { TextEncoder: typeof TextEncoder; TextDecoder: typeof TextDecoder }
export = encoding

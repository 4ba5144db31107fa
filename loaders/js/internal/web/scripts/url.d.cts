// The part has no script. url.go defines its class.
declare const url: { URL: typeof URL }
export = url

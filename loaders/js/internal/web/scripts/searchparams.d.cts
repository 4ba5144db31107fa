// The part has no script. searchparams.go defines its class.
declare const searchparams: { URLSearchParams: typeof URLSearchParams }
export = searchparams

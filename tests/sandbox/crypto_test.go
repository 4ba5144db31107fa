package sandbox

func cryptoScripts() []hostile {
	const setup = `const s = crypto.subtle, salt = new Uint8Array(16)
		const rsa = (modulusLength) => s.generateKey({name: "RSA-PSS", hash: "SHA-256", modulusLength, publicExponent: new Uint8Array([1, 0, 1])}, true, ["sign"])
		const pbkdf2 = async (iterations) => s.deriveBits({name: "PBKDF2", hash: "SHA-512", salt, iterations}, await s.importKey("raw", salt, "PBKDF2", false, ["deriveBits"]), 512);`
	return []hostile{
		script("crypto RSA key over the limit", setup+`await rsa(2 ** 20)`, failed),
		script("crypto RSA keys at the limit", setup+`for (;;) await rsa(4096)`, timeout),
		script("crypto iterations over the limit", setup+`await pbkdf2(2 ** 30)`, failed),
		script("crypto iterations at the limit", setup+`for (;;) await pbkdf2(2e6)`, timeout),
		script("crypto endless usages", setup+`await s.generateKey("Ed25519", true, (function* () { for (;;) yield "sign" })())`, failed),
		script("crypto retained keys", setup+`const all = [], big = new Uint8Array(2 ** 22)
			for (;;) all.push(await s.importKey("raw", big, "HKDF", false, ["deriveBits"]))`, memoryLimit, timeout),
	}
}

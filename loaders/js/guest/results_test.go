package guest_test

import (
	"strings"
	"testing"
)

// These programs are as users write them. The expected results are those of Node.js.
func TestOrdinaryProgramsComputeTheSameInEveryForm(t *testing.T) {
	for _, c := range []struct{ name, statements, expression, want string }{
		{"a branch for development", `function total(rows) {
			let sum = 0
			if (!rows) return 0
			for (let i = 0; i < rows.length; i++) {
				const row = rows[i]
				if (process.env.NODE_ENV !== "production") {
					if (typeof row !== "number") { console.warn("not a number:", row); continue }
				}
				sum += row
			}
			return sum
		}`, `total([1, 2, 3])`, "6"},
		{"a descending sort", `const rows = [..."abcdef"].map((name, i) => ({ name, stars: i % 2 })), direction = -1`,
			`rows.sort((a, b) => direction * (a.stars - b.stars)).map((row) => row.name).join("")`, "bdface"},
		{"the next page", `let page = new URLSearchParams("page=1").get("page"), left = "3"; page++; left--`,
			`[new Map([[2, "second"]]).get(page), new Set([2, page]).size, Number.isSafeInteger(left)]`, "second,1,true"},
		{"powers", ``, `[...[4, 64, 100].map((level) => Math.floor(100 * level ** 1.5)), (1 + 0.05 / 365) ** 10950]`, "800,51200,100000,4.481228688522581"},
		{"super in an async generator", `class Client { async *pages() { yield 1 } }
			class Shop extends Client { async *pages() { for await (const page of super.pages()) yield page * 10 } }`,
			`await Array.fromAsync(new Shop().pages())`, "10"},
		{"a rejected return in an async generator", `async function* rows() { try { return Promise.reject("down") } catch (error) { yield error } }`,
			`await Array.fromAsync(rows())`, "down"},
		{"a default after a rest", `function limit({ page, ...filters }, size = page * 10) { return size }`, `limit({ page: 2 })`, "20"},
		{"names of classes", `class Money { static zero = new Money() }
			class Item {}
			function inner() { class Item {} return Item }`, `[Money.zero.constructor.name, inner().name, Item.name]`, "Money,Item,Item"},
		{"an optional call with spread", `const open = async () => globalThis.logger`,
			`[1, globalThis.logger?.info(..."ab"), (await open())?.info(..."ab"), 2]`, "1,,,2"},
		{"the variable global", ``, `typeof global`, "object"},
	} {
		t.Run(c.name, func(t *testing.T) { expectInEveryForm(t, c.statements, c.expression, c.want) })
	}
}

// The expected result is that of Node.js.
func TestAsyncGeneratorGetsTheStoreOfEachRequest(t *testing.T) {
	const source = `import { AsyncLocalStorage } from "node:async_hooks"
		const storage = new AsyncLocalStorage()
		class Client { name() { return "" } }
		class Shop extends Client { async *pages() { for (;;) { await null; yield super.name() + storage.getStore() } } }
		const pages = new Shop().pages(), others = new Shop().pages()
		const next = (store, generator) => storage.run(store, async () => (await generator.next()).value + storage.getStore())`
	expectInBundles(t, source, `[...await Promise.all([next("a", pages), next("b", others)]), await next("c", pages)]`, "aa,bb,cc")
}

func TestErrorInAnUpdateNamesItsLine(t *testing.T) {
	const source = "export function load() {\n const counts = {}\n try {\n  counts.words.total++\n } catch (error) { return error.stack }\n}"
	if got := resultWithSettings(t, source); !strings.Contains(got, "a.js:4:") {
		t.Errorf("the stack is %q", got)
	}
}

func TestFunctionKeepsItsText(t *testing.T) {
	expectInEveryForm(t, `function next(n) { n.count++; return (-n.count) ** 1.5 }`, `(0, eval)("(" + next + ")")({ count: -5 }) + "," + /cocache/.test(next)`, "8,false")
}

import { marked } from "marked"

export const work = async (origin) => marked.parse(await (await fetch(`${origin}/article`)).text())

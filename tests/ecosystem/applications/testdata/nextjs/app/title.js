import { readFile } from "node:fs/promises"

export const latestTitle = () => readFile("title.txt", "utf8").catch(() => "No posts")

import { writeFile } from "node:fs/promises"
import { revalidatePath } from "next/cache"
import { latestTitle } from "../title.js"

async function publish(form) {
  "use server"
  await writeFile("title.txt", form.get("title"))
  revalidatePath("/posts")
  revalidatePath("/")
}

export default async function Posts() {
  return <form action={publish}><h1>{`Posts: ${await latestTitle()}`}</h1><input name="title" /></form>
}

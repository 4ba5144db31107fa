// What the page asks its reader, and what it tells of things done.

import { element } from "./element.js"

// shown opens a dialog and waits for what it was closed with.
function shown(dialog) {
  document.body.append(dialog)
  dialog.showModal()
  return new Promise((done) => dialog.addEventListener("close", () => {
    dialog.remove()
    done(dialog.returnValue)
  }))
}

// confirmed asks before something is done; the safe button has the focus.
export async function confirmed({ title, text, action }) {
  const dialog = element("dialog", { "aria-labelledby": "question" },
    element("h2", { id: "question" }, title), element("p", {}, text),
    element("footer", {},
      element("button", { type: "button", autofocus: true, click: () => dialog.close("") }, "Cancel"),
      element("button", { type: "button", class: "grave", click: () => dialog.close("yes") }, action)))
  return (await shown(dialog)) === "yes"
}

// askToken says why one is needed. Where there is nothing to see without, it cannot be
// closed; elsewhere it answers nothing when it was.
export function askToken(why, { needed }) {
  const input = element("input", {
    id: "token", type: "password", autocomplete: "off", autofocus: true, required: true,
    pattern: "[!-~]+", title: "printable ASCII characters without spaces", // what a header can carry
  })
  const cancel = element("button", { type: "button", click: () => dialog.close("") }, "Cancel")
  const given = (event) => {
    event.preventDefault()
    dialog.close(input.value)
  }
  const dialog = element("dialog", { "aria-labelledby": "question", closedby: needed && "none" },
    element("form", { submit: given },
      element("h2", { id: "question" }, "Access token required"), element("p", { role: "alert" }, why),
      element("label", { for: "token" }, "Token (scope observe to view, admin to make changes)"), input,
      element("p", { class: "hint" }, "The token is kept in memory only, until you close or reload the page."),
      element("footer", {}, ...(needed ? [] : [cancel]), element("button", { class: "main" }, "Continue"))))
  return shown(dialog)
}

// Notices tell what became of something, until they are dismissed.
export class Notices {
  element = element("aside", { role: "status", class: "notices" })

  // tell adds a notice, and returns how to say more in its place.
  tell(text) {
    const said = element("p", {}, text)
    const dismiss = element("button", { type: "button", "aria-label": "Dismiss", click: () => notice.remove() }, "×")
    const notice = element("div", {}, said, dismiss)
    this.element.append(notice)
    return (more) => {
      said.textContent = more
      if (!notice.isConnected) this.element.append(notice)
    }
  }
}

import Ajv from "ajv"

export async function load() {
  const validate = new Ajv({ allErrors: true }).compile({ type: "object", required: ["id"], properties: { name: { type: "string", pattern: "^[a-z]+$" } } })
  return [validate({ id: 1, name: "a" }), validate({ name: "A" }), validate.errors]
}

import js from "@eslint/js"
import ts from "typescript-eslint"

export default [
  js.configs.recommended,
  ...ts.configs.recommended,
  // tsc reports undefined names, and it knows which globals each project has.
  { rules: { "no-undef": "off" } },
  {
    files: ["**/*.cjs"],
    languageOptions: { sourceType: "commonjs" },
    rules: {
      "@typescript-eslint/no-require-imports": "off",
      // Polyfills declare built-ins that the JavaScript engine lacks.
      "no-redeclare": ["error", { builtinGlobals: false }],
    },
  },
]

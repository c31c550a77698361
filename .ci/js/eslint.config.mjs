import js from "@eslint/js";
import globals from "globals";

export default [
  {
    files: ["**/*.mjs"],
    rules: {
      ...js.configs.recommended.rules,
      curly: "error",
      eqeqeq: "error",
      "no-shadow": "error",
      "no-var": "error",
      "one-var": ["error", "never"],
      "prefer-const": "error",
    },
  },
  {
    files: ["**/static/**/*.mjs"],
    ignores: ["**/static/booking/**"],
    languageOptions: { ecmaVersion: 2022, globals: globals.browser },
  },
  {
    // The till's booking knows no page, and has no network, storage or clock of its own.
    files: ["**/static/booking/**/*.mjs"],
    languageOptions: {
      ecmaVersion: 2022,
      globals: { AbortSignal: "readonly", URLSearchParams: "readonly", clearTimeout: "readonly", setTimeout: "readonly" },
    },
    rules: {
      "no-restricted-globals": ["error", "globalThis", "Date"],
      "no-restricted-imports": ["error", { patterns: ["../*"] }],
    },
  },
  {
    files: ["**/jstest/**/*.mjs", "handlers/kits/**/*.mjs", "e2e/kits/**/*.mjs", "e2e/peers/**/*.mjs"],
    languageOptions: { globals: globals.nodeBuiltin },
  },
  {
    // The till's older scripts are checked only for a missing import, which a browser finds only when that line runs.
    files: ["**/static/till*.js"],
    languageOptions: { globals: { ...globals.browser, writeTime: "readonly" } },
    rules: { "no-undef": "error", "no-import-assign": "error" },
  },
];

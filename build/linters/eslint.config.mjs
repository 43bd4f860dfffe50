import js from '@eslint/js';
import globals from 'globals';
import typescript from 'typescript-eslint';

// Paths are relative to the repository's root, where build/lint runs ESLint.
const browser = ['src/**/*.js', 'build/site/*.js'];

export default [
  js.configs.recommended,
  ...typescript.configs.recommended.map(config => ({ ...config, files: ['**/*.ts'] })),
  { rules: { 'eqeqeq': ['error', 'smart'], 'no-eval': 'error', 'no-var': 'error', 'prefer-const': 'error' } },
  { files: browser, languageOptions: { globals: globals.browser } },
  { ignores: browser, languageOptions: { globals: globals.node } },
];

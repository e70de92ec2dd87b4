// The ESLint rules for the JavaScript files listed in the `lint` script. TypeScript files are linted by oxlint.
import js from '@eslint/js';

export default [js.configs.recommended];

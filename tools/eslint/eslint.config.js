// ESLint's recommended rules. The project's JavaScript runs in browsers.
import js from '@eslint/js';
import globals from 'globals';

export default [js.configs.recommended, {languageOptions: {globals: globals.browser}}];

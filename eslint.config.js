import js from '@eslint/js'
import tseslint from 'typescript-eslint'
import { layers } from './scripts/layers.mjs'
import { pureMemos } from './scripts/pure-memos.mjs'
import { rawFacts } from './scripts/raw-facts.mjs'

export default tseslint.config(
  { ignores: ['dist/', 'node_modules/', '.testbed/', 'test/fixtures/'] },
  js.configs.recommended,
  ...tseslint.configs.strictTypeChecked,
  ...tseslint.configs.stylisticTypeChecked,
  {
    languageOptions: {
      parserOptions: { project: ['./tsconfig.json', './tsconfig.browser.json'], tsconfigRootDir: import.meta.dirname },
    },
    rules: {
      '@typescript-eslint/no-floating-promises': 'error',
      '@typescript-eslint/consistent-type-imports': 'error',
      '@typescript-eslint/restrict-template-expressions': ['error', { allowNumber: true, allowBoolean: true }],
      '@typescript-eslint/no-confusing-void-expression': ['error', { ignoreArrowShorthand: true }],
      '@typescript-eslint/switch-exhaustiveness-check': 'error',
      eqeqeq: 'error',
      'no-console': 'error',
    },
  },
  { files: ['**/*.js', '**/*.mjs'], ...tseslint.configs.disableTypeChecked },
  { files: ['**/*.mjs', '**/*.js'], languageOptions: { globals: { process: 'readonly', console: 'readonly' } } },
  {
    files: ['testbed/**', 'bench/**', 'scripts/**', 'dashboards/**'],
    rules: { 'no-console': 'off' },
  },
  // The SDK deprecates the classic dashboard format, but only that format opens in every Grafana version.
  { files: ['dashboards/**', 'test/suites/dashboards/**'], rules: { '@typescript-eslint/no-deprecated': 'off' } },
  { plugins: { layout: { rules: { layers, 'raw-facts': rawFacts, 'pure-memos': pureMemos } } } },
  { files: ['src/**', 'test/**', 'testbed/**', 'bench/**'], rules: { 'layout/layers': 'error' } },
  { files: ['src/**'], rules: { 'layout/raw-facts': 'error', 'layout/pure-memos': 'error' } },
)

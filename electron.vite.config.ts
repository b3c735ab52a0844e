import { resolve } from 'node:path';
import react from '@vitejs/plugin-react';
import { defineConfig } from 'electron-vite';

/** Electron brings this Node, and the web shell requires it. */
const target = 'node26';

/**
 * While any rule has `> * + *`, Chromium styles a whole table again for each row that is inserted. PatternFly has such rules.
 * This selects the same elements, with the same specificity.
 */
const cheapSiblingRules = {
  postcssPlugin: 'cheap-sibling-rules',
  Rule(rule: { selector: string }): void {
    rule.selector = rule.selector.replaceAll(/> ?\* ?\+ ?\*/g, '> :where(:not(:first-child))');
  },
};

export default defineConfig(({ command }) => ({
  main: {
    define: { __DEVELOPMENT__: JSON.stringify(command === 'serve') },
    build: {
      target,
      sourcemap: true,
      // All packages but the `dependencies` are bundled. ssh2 works without its native addons.
      rolldownOptions: { input: { main: 'electron/main.ts' }, external: [/\.node$/, 'cpu-features'] },
    },
  },
  preload: {
    build: {
      target,
      // A sandboxed preload can only be CommonJS, in one file that requires nothing but electron.
      externalizeDeps: false,
      rolldownOptions: {
        input: { preload: 'electron/preload.ts' },
        output: { format: 'cjs', entryFileNames: '[name].cjs' },
      },
    },
  },
  renderer: {
    root: 'src/ui',
    // The page is served from the root of minime://app/ and of the web shell alike.
    base: './',
    plugins: [react()],
    css: { postcss: { plugins: [cheapSiblingRules] } },
    build: {
      minify: true,
      license: { fileName: 'licenses.md' },
      // Loaded from disk, once: one large file is no harm.
      chunkSizeWarningLimit: 4000,
      // The content security policy allows no inline script, so there can be no inline polyfill either.
      modulePreload: { polyfill: false },
      // No data: URLs: every asset is a file of our own origin.
      assetsInlineLimit: 0,
      rolldownOptions: { input: resolve('src/ui/index.html') },
    },
  },
}));

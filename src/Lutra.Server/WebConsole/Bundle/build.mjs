// Bundles codemirror.js into the file that the argument names. The bundle ends with the licences of its packages, so that they
// accompany every copy of it.

import { build } from 'esbuild';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const pathOf = name => fileURLToPath(new URL(name, import.meta.url));
const read = name => readFileSync(pathOf(name), 'utf8');
const shipped = Object.entries(JSON.parse(read('package-lock.json')).packages).filter(([folder, { dev }]) => folder && !dev);
const licences = new Set(shipped.map(([folder]) => read(`${folder}/LICENSE`)));

await build({
  entryPoints: [pathOf('codemirror.js')],
  outfile: process.argv[2],
  bundle: true,
  minify: true,
  format: 'esm',
  footer: { js: `/*! This file contains CodeMirror and its dependencies.\n\n${[...licences].join('\n')}*/` },
});

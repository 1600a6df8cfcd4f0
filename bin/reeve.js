#!/usr/bin/env node
import { existsSync } from 'node:fs';

const NODE_MAJOR_MIN = 26;
const program = new URL('../dist/cli.js', import.meta.url);
const isCheckout = () => existsSync(new URL('../pnpm-workspace.yaml', import.meta.url));

if (Number.parseInt(process.versions.node, 10) < NODE_MAJOR_MIN) {
  process.exitCode = 1;
  process.stderr.write(
    `reeve: Node.js ${process.versions.node} is too old. Install Node.js ${NODE_MAJOR_MIN} or newer.\n`,
  );
} else if (existsSync(program)) await import(program.href);
else {
  process.exitCode = 1;
  process.stderr.write(
    isCheckout()
      ? 'reeve: this checkout is not built yet. Type: npm run build\n'
      : `reeve: this is installed from its sources, and was not built, as its install script was not allowed to run.
Allow it, and install it again:
  npm install --ignore-scripts=false <what you installed>
  pnpm: add the name that pnpm has printed to allowBuilds in pnpm-workspace.yaml
A packed release (reeve-….tgz) needs no script.
`,
  );
}

// Builds the package that users install, from the sources of the workspace, into dist/.
// npm runs it as `prepack`, and as `preprepare` in a clone, which includes an installation from git. The manifest has no
// `prepare` script, because npm warns about that script in every tarball that it installs.
import { rmSync } from 'node:fs';
import { bundle } from './bundle.ts';
import { bundleClients } from './clients.ts';
import { declare } from './declarations.ts';
import { OUT } from './entries.ts';
import { collectLicences } from './licences.ts';
import { bundlePages } from './pages.ts';
import { PROJECT, writeProject } from './project.ts';

rmSync(OUT, { recursive: true, force: true });
writeProject();
const bundles = bundle();
declare();
collectLicences([...(await bundles), bundlePages()]);
bundleClients();
rmSync(PROJECT);

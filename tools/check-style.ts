// Checks the rules of STYLE.md that Biome does not cover.
import { LIBRARY, PORTABLE } from './package/entries.ts';
import { listSources, read } from './source-files.ts';
import { undocumentedExports } from './style-exports.ts';
import { checkFile } from './style-rules.ts';

/** The entry points of the published API. `reeve` re-exports the SDK. */
const PUBLISHED = [...Object.values({ ...LIBRARY, ...PORTABLE }), 'packages/scheduling/sdk/src/index.ts'];

const violations = [...listSources().flatMap(checkFile), ...undocumentedExports(PUBLISHED, read)];
for (const { rule, path, line, message } of violations) process.stdout.write(`${path}:${line}  ${rule}  ${message}\n`);
process.stdout.write(`style: ${violations.length} violations\n`);
process.exitCode = violations.length === 0 ? 0 : 1;

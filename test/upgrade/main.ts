import { parseArgs } from 'node:util';
import { messageOf } from '@reeve/base';
import { buildOfCommit, endTest, thisBuild } from '@reeve/testkit';
import { formatReport } from './report.ts';
import { type UpgradeOptions, upgrade } from './upgrade.ts';

/** The released commits, newest first. */
const RELEASES = ['2a66ed6', 'a84e5ab', '2065e32', '2649407'];
/** The releases that cannot run the whole load. */
const FEATURES: Readonly<Record<string, UpgradeOptions['features']>> = {
  a84e5ab: 'durable',
  '2065e32': 'basic',
  '2649407': 'basic',
};

const USAGE = `npm run test:upgrade [-- --from COMMIT]

Upgrades a cluster under load from each release (${RELEASES.join(', ')}) to the current build and back, one process at a
time. Then kills each process of a cluster that runs both builds. Prints how long each step delayed tasks. Exits with 0
if no task was lost, stalled or run twice, and with 1 otherwise.`;

const say = (line: string) => void process.stdout.write(`${line}\n`);

process.once('SIGINT', () => void endTest().finally(() => process.exit(130)));

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: { from: { type: 'string', multiple: true, default: RELEASES }, help: { type: 'boolean' } },
  });
  if (values.help === true) return say(USAGE);
  for (const commit of values.from) {
    say(`Building ${commit}, unless it is cached`);
    const released = await buildOfCommit(commit);
    const features = FEATURES[released.name] ?? 'families';
    const report = await upgrade({ released, today: thisBuild, features, say });
    say(`\nFrom ${released.name}:\n${formatReport(report)}`);
    if (report.faults.length > 0) process.exitCode = 1;
    await endTest();
  }
}

try {
  await main();
} catch (error) {
  process.stderr.write(`${messageOf(error)}\n`);
  process.exitCode = 1;
} finally {
  await endTest();
  // After an error, the load and its clients are still running.
  process.exit();
}

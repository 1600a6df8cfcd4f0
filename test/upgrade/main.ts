import { parseArgs } from 'node:util';
import { messageOf } from '@reeve/base';
import { buildOfCommit, endTest, thisBuild } from '@reeve/testkit';
import { reportOf } from './report.ts';
import { upgrade } from './upgrade.ts';

/** The released commits, newest first. */
const RELEASES = ['a84e5ab', '2065e32', '2649407'];
/** The releases before durable tasks, rate limits and history. */
const BASIC_RELEASES = ['2065e32', '2649407'];

const USAGE = `npm run test:upgrade [-- --from COMMIT]

Upgrades a cluster under load from each release (${RELEASES.join(', ')}) to the current build and back, one process at a
time. Then kills each process of a cluster that runs both builds. Exits with 0 if no task was lost or run twice and no
step delayed tasks for longer than a failover, and with 1 otherwise.`;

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
    const features = BASIC_RELEASES.includes(released.name) ? 'basic' : 'durable';
    // The long test runs all releases at once.
    const sayStep = (line: string) => say(`${released.name}: ${line}`);
    const report = reportOf(await upgrade({ released, today: thisBuild, features, say: sayStep }));
    say(`\nFrom ${released.name}:\n${report.text}`);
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

import { DESCRIPTORS, type RunnerSettings } from '../protocol/messages.ts';
import { CommandRunner } from './command-runner.ts';
import { readMessages } from './read-messages.ts';
import { Reporter } from './reporter.ts';
import { RunnerLease } from './runner-lease.ts';

const settings = JSON.parse(process.argv[2] ?? '{}') as RunnerSettings;
const reporter = new Reporter(DESCRIPTORS.reports);
const runner = new CommandRunner({ reporter, settings, exit: () => process.exit(0) });

new RunnerLease(DESCRIPTORS.lease, { onExpired: () => runner.killAllAndExit() });

reporter.report({ kind: 'ready', handlers: [] });
readMessages(
  (message) => runner.receive(message),
  () => runner.onDisconnect(),
);

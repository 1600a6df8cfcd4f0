import { Worker } from 'node:worker_threads';
import { messageOf } from '@reeve/base';
import { collectRunOptions, WorkerHooks } from '@reeve/execution/runtime';
import { LedgerWriter } from '../protocol/ledger.ts';
import { DESCRIPTORS, type RunnerSettings } from '../protocol/messages.ts';
import { captureOutput } from './capture-output.ts';
import { IsolatedRunner } from './isolated-runner.ts';
import { loadHandlers, ModuleError } from './load-handlers.ts';
import { readMessages } from './read-messages.ts';
import { Reporter } from './reporter.ts';
import { SharedRunner } from './shared-runner.ts';
import { StopSignals } from './stop-signals.ts';

const settings = JSON.parse(process.argv[2] ?? '{}') as RunnerSettings;
const ledger = new LedgerWriter(DESCRIPTORS.ledger);
const reporter = new Reporter(DESCRIPTORS.reports, settings.isShared === true ? undefined : ledger);
// Captured before `process.exit` is replaced, below or by user code.
const exit = process.exit.bind(process);
const hooks = new WorkerHooks((failure) => reporter.sendNow({ kind: 'hook_failed', failure }));

async function start(): Promise<void> {
  const signals = new StopSignals();
  startWatchdog();
  // The worker does not show the output of this process by default.
  process.on('warning', ({ name, message }) => {
    if (name === 'ReeveWarning') reporter.sendNow({ kind: 'warning', message });
  });
  const handlers = await loadHandlers(settings.modules, hooks);
  const runOptions = collectRunOptions(handlers);
  const options = { handlers, hooks, reporter, settings, signals, exit };
  const runner = settings.isShared === true ? new SharedRunner(options) : new IsolatedRunner(options, ledger);
  process.on('uncaughtException', (thrown, origin) => runner.onUncaught(thrown, origin));
  captureOutput(() => runner.currentAttempt);
  process.exit = (code) => runner.onProcessExit(Number(code ?? process.exitCode ?? 0));
  reporter.report({ kind: 'ready', handlers: [...handlers.keys()], runOptions });
  readMessages(
    (message) => runner.receive(message),
    () => runner.onDisconnect(),
  );
}

function startWatchdog(): void {
  const watchdog = new Worker(new URL('./watchdog.js', import.meta.url), {
    workerData: { descriptor: DESCRIPTORS.lease, graceMs: settings.graceMs },
    resourceLimits: { maxOldGenerationSizeMb: 8, maxYoungGenerationSizeMb: 2 },
    execArgv: [],
  });
  // Without the watchdog, a handler could outlive its lease.
  watchdog.on('exit', () => exit(1));
  watchdog.unref();
}

async function reportUnloadable(error: unknown): Promise<void> {
  // The definitions of earlier modules may have started.
  await hooks.stop(settings.graceMs);
  const module = error instanceof ModuleError ? error.facts.module : (settings.modules[0] ?? '');
  reporter.report({ kind: 'unloadable', module, message: messageOf(error) });
  reporter.flush();
  exit(1);
}

start().catch(reportUnloadable);

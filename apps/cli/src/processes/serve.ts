import { flushCompileCache } from 'node:module';
import { TIMED_OUT, withTimeout } from '@reeve/base/async';
import { CliError } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { untilAborted } from '@reeve/command/processes/interruptible';
import { answerProbes, instructions, onParentGone, type Probe, sendToParent } from '@reeve/command/processes/parent';
import { shrinkWhenIdle } from '@reeve/command/processes/shrink-when-idle';

/** A long-running server process. */
export interface Service {
  /** Start-up facts, sent to the parent and printed with --json. */
  readonly facts: Readonly<Record<string, unknown>>;
  /** The start-up message for text output. */
  readonly message: string;
  /** Shuts down gracefully. */
  stop(): Promise<void>;
  /** Aborted with the error if the service fails. */
  readonly failed?: AbortSignal;
  readonly stopMsMax: number;
  /** While it returns true, the shutdown has no time limit. */
  readonly isFinishingWork?: () => boolean;
  readonly probe?: Partial<Probe> | undefined;
}

/**
 * Announces the service, runs until a stop signal or the parent's exit, then stops it.
 *
 * @throws the reason of `failed`, after stopping
 */
export async function serve({ output, stop }: Context, service: Service): Promise<ExitCode> {
  const parentGone = new AbortController();
  onParentGone(() => parentGone.abort());
  // Node.js would write the cache only at exit, and the restart after a crash needs it most.
  flushCompileCache();
  answerProbes(service.probe);
  await sendToParent({ kind: 'ready', facts: service.facts });
  await output.show(service.facts, () => service.message);
  // A closed standard output does not stop a service.
  const { failed } = service;
  const end = AbortSignal.any([stop, parentGone.signal, ...(failed === undefined ? [] : [failed])]);
  const stopShrinking = shrinkWhenIdle({ releasesStartup: instructions !== undefined });
  await untilAborted(end);
  stopShrinking();
  try {
    await stopInTime(service);
  } finally {
    // The original failure takes precedence over any shutdown error.
    failed?.throwIfAborted();
  }
  return EXIT_CODES.ok;
}

/** The service gets a whole `stopMsMax` after its work has finished. */
async function stopInTime(service: Service): Promise<void> {
  const stopping = service.stop();
  for (;;) {
    const wasWorking = service.isFinishingWork?.();
    if ((await withTimeout(stopping, service.stopMsMax)) !== TIMED_OUT) return;
    if (!wasWorking && !service.isFinishingWork?.()) throw shutdownTimeout(service.stopMsMax);
  }
}

function shutdownTimeout(ms: number): CliError {
  const advice = 'The rest of the cluster will notice when its session expires.';
  return new CliError({ code: 'stopped_late', advice }, `Graceful shutdown timed out after ${ms / 1_000} s; exiting`);
}

import type { RunContext } from '@reeve/sdk';
// Through '@reeve/sdk', esbuild would initialize this module only when a worker loads it lazily.
import { durableHandler, handler } from '@reeve/sdk-core/handlers';
import { FALLBACK_HANDLER, NOTICE_HANDLER } from '@reeve/tasks';
import type { Recorder } from '../recorder.ts';
import type { SimProcess } from '../runtime/process.ts';
import type { Setup } from '../setup.ts';
import { Interpreter, type InterpreterOptions } from './interpreter.ts';
import type { Job, Pass } from './observations.ts';
import { buildOptions, PRESETS } from './options.ts';
import { formatProgram } from './program.ts';
import { type NodeFinder, SignalSender } from './signal-sender.ts';
import { StreamReaders } from './streams.ts';
import { toSeenError, UserCode, watchAbort } from './user-code.ts';

type Context = InterpreterOptions['context'] & Pick<RunContext, 'saved'>;

/** The handlers of generated tasks. A result names the fence of its pass, so that checkers can trace it. */
export class GeneratedHandlers {
  readonly #recorder: Recorder;
  readonly #code: UserCode;
  readonly #readers: StreamReaders;
  readonly #signals: SignalSender;

  constructor(cluster: NodeFinder, recorder: Recorder) {
    this.#recorder = recorder;
    this.#code = new UserCode(recorder);
    this.#readers = new StreamReaders(cluster, recorder);
    this.#signals = new SignalSender(cluster, recorder);
  }

  /** The handlers to pass to the worker in `process`. */
  bind(process: SimProcess, { fallback, pinned: pins }: Setup) {
    const pinned = pins === 1;
    const run = (job: Job, context: object) => this.#run(process, job, context as Context);
    const validate = (job: unknown) => ({ value: job as Job });
    const payload = { '~standard': { version: 1, vendor: 'swarm', validate } } as const;
    const durable = durableHandler({ run, payload, pinned });
    const plainNames = { 'free-plain': run, 'metered-plain': handler({ run, payload }) };
    const durableNames = {
      'free-durable': process.name === 'w2' ? durable : durableHandler({ run, pinned }),
      'metered-durable': durable,
    };
    const variants = [
      { ...plainNames, ...durableNames },
      { ...plainNames, [FALLBACK_HANDLER]: durable },
      { ...durableNames, [FALLBACK_HANDLER]: run },
    ];
    return {
      // Stands in for the console, which delivers webhooks.
      [NOTICE_HANDLER]: () => {},
      ...Object.fromEntries(
        PRESETS.map(({ name, defaults }) => [name, handler({ run, defaults: buildOptions(defaults, '') })]),
      ),
      ...variants[process.name === 'w1' ? fallback : 0],
    };
  }

  async #run(process: SimProcess, job: Job, context: Context): Promise<string> {
    const recorder = this.#recorder;
    const { taskId, fence, attempt, deferrals = 0 } = context;
    const pass: Pass = {
      ...{ taskId, fence, attempt, deferrals, process: process.name, start: recorder.now() },
      ...{ shard: context.shard?.index, gpus: context.devices?.gpu ?? [], restoredFence: context.saved },
      shardCount: context.shard?.count,
      isUndoing: recorder.ledger.journals.isUndoing(taskId),
      calls: [],
      executions: [],
    };
    recorder.observations.passes.push(pass);
    recorder.trace(process.name, `handler of ${job.name} started ${taskId} fence ${fence}`);
    watchAbort(context.signal, recorder, (abort) => Object.assign(pass, { abort }));
    if (formatProgram(job.program).includes('chunks=')) {
      this.#readers.follow(taskId);
      context.publish('started');
    }
    try {
      await new Interpreter({ recorder, code: this.#code, signals: this.#signals, job, pass, context }).run();
      return `fence ${fence}`;
    } catch (error) {
      pass.error = toSeenError(error);
      throw error;
    } finally {
      pass.end = recorder.now();
      recorder.trace(process.name, `handler ended ${taskId} ${JSON.stringify(pass.error) ?? ''}`);
    }
  }
}

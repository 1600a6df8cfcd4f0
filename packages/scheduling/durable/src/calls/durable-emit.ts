import type { RunningAttempt } from '@reeve/attempts/handler/running-attempt';
import { type EmitArguments, takeTaskEmit } from '@reeve/attempts/handler/task-emit';
import type { Emitted, StepContext } from '@reeve/sdk-core/handlers';

type Step = (name: string, run: (step: StepContext) => Promise<Emitted>) => Promise<unknown>;

/** `context.emit` of a durable handler: a step whose idempotency key is the id of the emit, so that a crash repeats nothing. */
export function emitInStep({ codec, children }: RunningAttempt, step: Step, args: EmitArguments): Promise<unknown> {
  try {
    const { name, request } = takeTaskEmit(codec, args);
    return step(name, ({ idempotencyKey }) => children.sendEmit(request, idempotencyKey));
  } catch (error) {
    return Promise.reject(error);
  }
}

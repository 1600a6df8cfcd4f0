import { failed, serializeValue } from '@reeve/attempts/attempt/attempt-result';
import { withCallLimits } from '@reeve/attempts/handler/call-limits';
import { AttemptError } from '@reeve/attempts/handler/failed-attempt';
import type { RunningAttempt } from '@reeve/attempts/handler/running-attempt';
import type { Journal } from '@reeve/attempts/journal/journal';
import { MisuseError } from '@reeve/attempts/journal/misuse-error';
import { copyArgument } from '@reeve/base';
import type { ValueCodec } from '@reeve/base/values';
import { VALUE_BYTES_MAX } from '@reeve/tasks/task';

const NOT_RETURNED =
  'The handler called context.restart() and did not return its value. Write "return context.restart(payload)".';

/** What `context.restart()` returns. */
class RestartToken {
  readonly payload: unknown;

  constructor(payload: unknown) {
    this.payload = payload;
  }
}

/** Implements `context.restart()` for one attempt. A restart takes effect only if the handler returns it. */
export class Restart {
  readonly #codec: ValueCodec;
  #isCalled = false;
  #json: string | undefined;

  constructor(codec: ValueCodec) {
    this.#codec = codec;
  }

  createToken(payload: unknown): unknown {
    this.#isCalled = true;
    return new RestartToken(copyArgument(payload));
  }

  /**
   * Returns whether the handler's return value is a restart. An invalid payload fails this run, whose steps can still be undone.
   *
   * @throws AttemptError
   */
  async accept(returned: unknown, validate: (payload: unknown) => Promise<unknown>): Promise<boolean> {
    if (!(returned instanceof RestartToken)) {
      if (this.#isCalled) throw new AttemptError(failed('restart_refused', NOT_RETURNED, 'never'));
      return false;
    }
    const encoded = serializeValue(returned.payload ?? null, {
      bytesMax: VALUE_BYTES_MAX,
      what: 'payload',
      codec: this.#codec,
    });
    if (encoded.kind === 'failed') throw toInvalidPayload(encoded.error.message);
    const json = encoded.json ?? 'null';
    await validate(this.#codec.decode(JSON.parse(json), 'payload')).catch((error: unknown) => {
      throw error instanceof AttemptError ? toInvalidPayload(error.failure.error.message) : error;
    });
    this.#json = json;
    return true;
  }

  /** Ends the attempt if a restart was accepted. Call it last, when nothing else can fail the run. @throws AttemptError */
  async commit(attempt: RunningAttempt, journal: Journal): Promise<void> {
    const json = this.#json;
    if (json === undefined) return;
    // The handler has returned, so a slow upload does not count towards its timeout.
    attempt.stopTimeout();
    const prepare = async () => journal.prepareRestart?.(JSON.parse(json));
    await withCallLimits(prepare, { signal: attempt.signal }).catch((error: unknown) => {
      throw error instanceof MisuseError ? new AttemptError(failed(error.code, error.message, 'never')) : error;
    });
    journal.suspend({ until: 0 });
  }
}

function toInvalidPayload(problem: string): AttemptError {
  return new AttemptError(failed('payload_invalid', `Cannot restart the task. ${problem}`, 'never'));
}

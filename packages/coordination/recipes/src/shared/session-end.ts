import { type Coordination, isFinal } from '@reeve/client';
import { type RecipeError, recipeError } from '../recipe/recipe-error.ts';

/** An abort signal for the end of a session, for waits that have no request in flight to fail. */
export interface SessionEnd {
  readonly signal: AbortSignal;
  /** Aborts the signal early, with another reason. */
  abort(reason: RecipeError): void;
  /** Unsubscribes from the session. */
  dispose(): void;
}

/** Returns a signal that is aborted with `session_over` when the client's session ends. */
export function sessionEnd(client: Coordination, path: string): SessionEnd {
  const over = new AbortController();
  const end = () => over.abort(recipeError('session_over', path));
  const dispose = client.onSession(({ to }) => {
    if (isFinal(to)) end();
  });
  if (isFinal(client.state)) end();
  return { signal: over.signal, abort: (reason) => over.abort(reason), dispose };
}

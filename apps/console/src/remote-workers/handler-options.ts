import { messageOf } from '@reeve/base';
import { findBatchProblem, type RunOptionsByHandler } from '@reeve/execution/remote';
import type { HandlerDefaults } from '@reeve/sdk';
import { buildSpec, toDeclaredOptions } from '@reeve/sdk/requests';
import { checkSubscriber, pickStartOptions, requireEventName, toAttemptOptions } from '@reeve/sdk-core/in-handler';
import { type Declarations, FALLBACK_HANDLER, findPathProblem, RELEASE_LABEL } from '@reeve/tasks';
import { invalidArgument } from '../api/api-error.ts';
import { excerpt } from '../api/excerpt.ts';
import type { Registration } from './turn-schemas.ts';

/**
 * Collects what a registration says about single handlers. The lease carries it, so handlers without options are omitted.
 *
 * @throws ApiError `invalid_argument`
 */
export function toRunOptions(registration: Registration): RunOptionsByHandler {
  const { handlers, durable = {}, labels } = registration;
  const options = new Map(Object.entries(toDefaults(registration)));
  for (const [name, { pinned }] of Object.entries(durable)) {
    const refuse = (reason: string) => invalidArgument(`The durable handler "${excerpt(name)}" ${reason}.`);
    if (!handlers.includes(name) || name === FALLBACK_HANDLER) throw refuse('must be listed by its name in "handlers"');
    if (options.get(name)?.defaults?.repeat === 'once') throw refuse('cannot run at most once');
    if (pinned && !labels?.[RELEASE_LABEL])
      throw refuse(`is pinned, but the worker has no release. Name it with --release, or the label "${RELEASE_LABEL}"`);
    options.set(name, { ...options.get(name), durable: true, ...(pinned && { pinned }) });
  }
  for (const [name, batch] of Object.entries(registration.batch ?? {})) {
    const own = { ...options.get(name), batch };
    const unlisted = `The batch handler "${excerpt(name)}" must be listed in "handlers".`;
    const problem = handlers.includes(name) ? findBatchProblem(name, own) : unlisted;
    if (problem !== undefined) throw invalidArgument(problem);
    options.set(name, own);
  }
  for (const [name, sensitive] of Object.entries(toDeclarations(registration)))
    options.set(name, { ...options.get(name), sensitive });
  for (const [name, event] of Object.entries(registration.subscribed ?? {})) {
    if (!handlers.includes(name))
      throw invalidArgument(`The subscriber "${excerpt(name)}" is not listed in "handlers".`);
    checkSubscriber(name, options.get(name) ?? {});
    buildSpec({ ...options.get(name)?.start, handler: name }, 0);
    options.set(name, { ...options.get(name), event: requireEventName(event) });
  }
  return Object.fromEntries(options);
}

/** Collects the sensitive paths of a registration. @throws ApiError `invalid_argument` */
export function toDeclarations({ defaults = {} }: Registration): Declarations {
  const entries = Object.entries(defaults).flatMap(([name, given]) => {
    const { sensitive = [] } = given as HandlerDefaults;
    const problem = findPathProblem(sensitive);
    if (problem === undefined) return sensitive.length === 0 ? [] : [[name, sensitive] as const];
    const { message, advice } = problem;
    throw invalidArgument(`Handler "${excerpt(name)}": ${message}`, advice);
  });
  return Object.fromEntries(entries);
}

function toDefaults({ handlers, defaults = {} }: Registration): RunOptionsByHandler {
  const entries = Object.entries(defaults).map(([name, given]) => {
    const refuse = (reason: string) => invalidArgument(`Invalid defaults of the handler "${excerpt(name)}": ${reason}`);
    if (!handlers.includes(name)) throw refuse('it is not listed in "handlers"');
    try {
      const defaults = toAttemptOptions(given as HandlerDefaults);
      const picked = pickStartOptions(given as HandlerDefaults);
      if (picked.start !== undefined) toDeclaredOptions(picked.start);
      return [name, { ...(Object.keys(defaults).length > 0 && { defaults }), ...picked }] as const;
    } catch (error) {
      throw refuse(messageOf(error));
    }
  });
  return Object.fromEntries(entries.filter(([, options]) => Object.keys(options).length > 0));
}

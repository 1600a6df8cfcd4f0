/* Lets a dry run use a handler in another process. The two exchange what an HTTP worker and its console would. */

import { failed } from '@reeve/attempts/attempt/attempt-result';
import type { RunningAttempt } from '@reeve/attempts/handler/running-attempt';
import { STORED_FORMS } from '@reeve/base/values';
import { handler } from '@reeve/sdk-core/handlers';
import type { ChildPlacement } from '@reeve/sdk-core/in-handler';
import { ChildCalls } from '../hosts/child-calls.ts';
import type { ExchangeAnswer, ExchangeReport } from '../hosts/exchange.ts';
import { RemoteHandler } from '../hosts/remote-handler.ts';
import { parseReportedResult, type ReportedResult } from '../hosts/reported-result.ts';
import type { HostedHandler } from '../hosts/run-handler.ts';
import type { DryHost, RemoteCode } from './dry-run.ts';

type ToCode = { readonly task: object } | { readonly answer: ExchangeAnswer };

/** Only a plain handler sends `end`. */
export type FromCode =
  { readonly report: ExchangeReport } | { readonly log: string } | { readonly end: ReportedResult };

/** Delivers every message, in order. */
export interface CodeChannel {
  send(message: ToCode): void;
  listen(receive: (message: FromCode) => void): void;
}

export type DeclaredHandler = Pick<RemoteCode, 'isDurable' | 'defaults'>;

export function toRemoteCode(declared: DeclaredHandler, channel: CodeChannel): RemoteCode {
  const attach = (dry: DryHost): HostedHandler => {
    const { attempt } = dry;
    let latest: ExchangeReport = { calls: [], waiting: [], tries: [] };
    const onChange = () => {
      const answer = attempt.ended ? undefined : host.answer(latest, Number.POSITIVE_INFINITY);
      if (answer !== undefined) channel.send({ answer });
    };
    const host = declared.isDurable ? hostDurable(dry, onChange) : hostPlain(attempt, onChange);
    channel.listen((message) => {
      if ('log' in message) return attempt.output.write('log', message.log);
      if ('end' in message) return attempt.end(parseReportedResult(message.end, attempt.startedAt));
      latest = message.report;
      host.receive(latest);
      onChange();
    });
    channel.send({ task: { ...attempt.message, work: undefined, handler: attempt.handler, payload: attempt.payload } });
    return host instanceof RemoteHandler ? host.toHandler() : handler({ run: () => new Promise(() => {}) });
  };
  return { ...declared, codec: STORED_FORMS, attach };
}

function hostDurable({ attempt, pace, onAwait }: DryHost, onChange: () => void): RemoteHandler {
  const onUnreadable = (subject: string) =>
    attempt.end(failed('change_not_deployed', `The handler cannot read ${subject} as its type`, 'never'));
  return new RemoteHandler({ attempt, pace, onAwait, onChange, onUnreadable });
}

function hostPlain(attempt: RunningAttempt, onChange: () => void): ChildCalls {
  return new ChildCalls({
    ask: async (request) => ({ kind: 'done', value: await attempt.children.call(request) }),
    // The process can read whatever this one can.
    seal: (child) => JSON.stringify(child),
    unseal: (text) => JSON.parse(text) as ChildPlacement,
    onBytes: () => {},
    onChange,
  });
}

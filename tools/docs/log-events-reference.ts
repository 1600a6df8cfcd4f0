import { logLines } from '../log-lines.ts';
import { listSources } from '../source-files.ts';
import { callArguments, parse } from '../syntax.ts';
import { LOG_EVENT_ACTIONS } from './log-event-actions.ts';
import { page, pageHeader, prose, table } from './markdown.ts';
import { literalText } from './source-text.ts';

interface LogEvent {
  readonly event: string;
  readonly level: string;
  readonly message: string | undefined;
}

const INTRODUCTION = `Every log line of level info, warn or error has a stable \`event\` field. \`reason\` gives the underlying error, and
other fields identify the task, worker or file. Most warnings need no action unless they repeat.`;

/** Every event that the source logs, sorted by name. An event appears once for each call that logs it. */
export function findLogEvents(): LogEvent[] {
  return listSources()
    .filter(({ path, text }) => !path.startsWith('packages/testing/') && text.includes('event:'))
    .flatMap(({ text }) => logLines(parse(text)))
    .flatMap(({ call, level, events = [] }) =>
      events.map((event) => ({ event, level, message: literalText(callArguments(call)[1]) })),
    )
    .toSorted((a, b) => (a.event < b.event ? -1 : Number(a.event > b.event)));
}

/** Renders the log event reference from the logger calls in the source. */
export function logEventsReference(all: readonly LogEvent[]): string {
  const problems = all.filter(({ level }) => level !== 'info');
  const notices = all.filter(({ level }) => level === 'info');
  return page(
    pageHeader('Log events', 'the logger calls and tools/docs/log-event-actions.ts'),
    INTRODUCTION,
    '## Warnings and errors',
    table(
      ['Event', 'Level', 'Message', 'What to do'],
      groupByEvent(problems).map(({ event, levels, messages }) => [
        `\`${event}\``,
        levels,
        messages,
        LOG_EVENT_ACTIONS[event] ?? '',
      ]),
    ),
    '## Informational events',
    table(
      ['Event', 'Message'],
      groupByEvent(notices).map(({ event, messages }) => [`\`${event}\``, messages]),
    ),
  );
}

function groupByEvent(calls: readonly LogEvent[]): { event: string; levels: string; messages: string }[] {
  return [...Map.groupBy(calls, ({ event }) => event)].map(([event, own]) => {
    const messages = new Set(own.flatMap(({ message }) => (message === undefined ? [] : [prose(message)])));
    return {
      event,
      levels: [...new Set(own.map(({ level }) => level))].join(', '),
      messages: [...messages].join('<br>') || '(varies)',
    };
  });
}

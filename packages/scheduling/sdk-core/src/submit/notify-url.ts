import { NOTIFY_URL_MAX, type TaskSpec } from '@reeve/tasks';
import { quoteValue } from './argument-checks.ts';
import { invalid } from './invalid-task.ts';

/**
 * Whether the text is a valid webhook URL. Credentials are not allowed, because anyone who can read the task sees the
 * URL.
 */
export function isNotifyUrl(text: unknown): text is string {
  if (typeof text !== 'string' || text.length > NOTIFY_URL_MAX || !URL.canParse(text)) return false;
  const { protocol, username, password } = new URL(text);
  return /^https?:$/.test(protocol) && username === '' && password === '';
}

/** Validates and normalizes the `notify` option. @throws ReeveError `invalid_task` */
export function parseNotify(notify: string | undefined): Pick<TaskSpec, 'notify'> {
  if (notify === undefined) return {};
  if (isNotifyUrl(notify)) return { notify: new URL(notify).href };
  const advice =
    `Use an HTTP(S) URL without credentials of at most ${NOTIFY_URL_MAX} characters, such as ` +
    'https://example.com/hook.';
  throw invalid(`Invalid \`notify\` URL ${quoteValue(notify)}.`, advice);
}

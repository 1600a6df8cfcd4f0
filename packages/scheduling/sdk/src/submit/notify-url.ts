import { NOTIFY_URL_MAX, type TaskSpec } from '@reeve/tasks';
import { shown } from './argument-checks.ts';
import { invalid } from './invalid-task.ts';

/** Whether an address can be told of something: nobody is logged in by one that is stored where others read it. */
export function isNotifyUrl(text: unknown): text is string {
  if (typeof text !== 'string' || text.length > NOTIFY_URL_MAX || !URL.canParse(text)) return false;
  const { protocol, username, password } = new URL(text);
  return /^https?:$/.test(protocol) && username === '' && password === '';
}

/** Who is told of the end of a task. Throws `invalid_task` for what is no address. */
export function notifyOf(notify: string | undefined): Pick<TaskSpec, 'notify'> {
  if (notify === undefined) return {};
  if (isNotifyUrl(notify)) return { notify: new URL(notify).href };
  const advice = `Say it like https://example.com/hook, without a user, at most ${NOTIFY_URL_MAX} characters.`;
  throw invalid(`notify is ${shown(notify)}, and no address that takes webhooks`, advice);
}

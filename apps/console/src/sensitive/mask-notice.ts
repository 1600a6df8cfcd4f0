import { ignoreCodes } from '@reeve/base';
import { MASK, NOTICE_TEXT_MAX, type Notice, type TaskId } from '@reeve/tasks';
import { isKnownPlain, maskView, type ReadContext } from './open-masker.ts';

/** The fields of a completion event that come from the handler. */
interface Completion {
  readonly taskId: TaskId;
  readonly handler: string;
  readonly outcome: string;
  readonly result?: unknown;
  readonly error?: { readonly code: string; readonly message: string };
}

/** Masks the payload of a notification task. The primary, which has built it, does not know the paths. */
export async function maskNotice(
  context: ReadContext & { readonly signal: AbortSignal },
  payload: unknown,
): Promise<unknown> {
  const { state, signal } = context;
  if (!(await state.sensitive.current()).isSensitiveNotice(payload)) return payload;
  const notice = payload as Notice;
  const data = notice.event.data as Completion;
  const { taskId, result, error } = data;
  if ((result ?? error) === undefined || isKnownPlain(state, taskId)) return payload;
  const toNotice = (text: string, fields: Partial<Completion>): Notice => ({
    ...notice,
    event: { ...notice.event, text, data: { ...data, ...fields, masked: true } },
  });
  const task = state.reeve.task(taskId);
  const report = await task.describe({ signal }).catch(ignoreCodes('task_unknown', 'history_unavailable'));
  if (report === undefined) {
    const fields = {
      ...(result !== undefined && { result: MASK }),
      ...(error && { error: { ...error, message: MASK } }),
    };
    return toNotice(withMessage(notice, error && MASK), fields);
  }
  const masked = await maskView(context, report, (masker) => {
    const message = error && masker.maskText(error.message);
    return toNotice(withMessage(notice, message), {
      ...(result !== undefined && { result: masker.maskValue(result, 'result') }),
      ...(error && { error: { ...error, message: message ?? MASK } }),
    });
  });
  return masked ?? payload;
}

/** The text is the handler and the outcome, followed by the start of the error message. */
function withMessage({ event: { text, data } }: Notice, message: string | undefined): string {
  const end = text.indexOf(': ', (data as Completion).handler.length);
  return message === undefined || end < 0 ? text : `${text.slice(0, end)}: ${message}`.slice(0, NOTICE_TEXT_MAX);
}

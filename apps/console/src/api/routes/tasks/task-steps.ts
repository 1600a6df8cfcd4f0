import { withSender } from '@reeve/sdk/following';
import { hasCiphertext } from '@reeve/sdk-core/encryption';
import * as z from 'zod';
import { toSignalSender } from '../../../audit/audit.ts';
import { formatAuthor } from '../../../auth/caller.ts';
import { findTextHider } from '../../../auth/foreign-errors.ts';
import { redactSteps } from '../../../auth/redaction.ts';
import { isKnownPlain } from '../../../sensitive/open-masker.ts';
import { maskedField, rejectMask, showView } from '../../../sensitive/reveal.ts';
import { SHARED_HEADER } from '../../freshness.ts';
import { KEY_HEADER, runOnce } from '../../idempotency/idempotency-key.ts';
import { type ApiRoute, route, VALUE_BODY_BYTES_MAX } from '../../route.ts';
import { authorField, requestIdField, waitField } from '../../schemas/request-fields.ts';
import { sentSignal, taskSteps } from '../../schemas/step-responses.ts';
import { openRequestedTask, parseTaskId, readRequestedSteps, readRequestedTask } from '../../tasks/requested-task.ts';

export const TASK_STEP_ROUTES: readonly ApiRoute[] = [
  route({
    method: 'GET',
    path: '/tasks/{id}/steps',
    may: 'read',
    enforcesQueues: true,
    operationId: 'listTaskSteps',
    summary: 'List the recorded steps and pending signals of a durable task',
    description: 'Both lists are empty for a plain task.',
    query: z.strictObject(maskedField),
    headers: SHARED_HEADER,
    response: taskSteps,
    run: async (context) => {
      const { state, caller, params } = context;
      const found = await readRequestedSteps(context);
      const isEmpty = found.entries.length + found.signals.length === 0;
      const isUnrestricted = caller.queues === undefined && typeof caller.rights.payloads !== 'object';
      const isPlain = isEmpty || (isKnownPlain(state, parseTaskId(params.id)) && !hasCiphertext(found));
      if (isUnrestricted && isPlain) return redactSteps(caller, found);
      const report = await readRequestedTask(context);
      const steps = (await findTextHider(context, report))?.maskStepTexts(found) ?? found;
      const shown = await showView(context, report, { real: steps, mask: (masker) => masker.maskSteps(steps) });
      return { ...redactSteps(caller, shown, report.spec.queue), ...(shown.masked && { masked: true }) };
    },
  }),
  route({
    method: 'POST',
    path: '/tasks/{id}/signals/{name}',
    may: 'submit',
    enforcesQueues: true,
    operationId: 'signalTask',
    bodyBytesMax: VALUE_BODY_BYTES_MAX,
    summary: 'Send a signal to a durable task or workflow',
    description:
      'Without `wait`, the signal is kept until the task waits for it. With neither `wait` nor `id`, a repeated or late signal is refused with `wait_closed`. A signal to a workflow also reaches the steps of its nested workflows, and is refused if no step can receive it.',
    body: z.strictObject({
      payload: z.unknown().optional().describe('Any JSON value of up to 32 MiB.'),
      id: z.string().optional().describe('Deduplication key: a task accepts one signal per name and id.'),
      wait: waitField,
      requestId: requestIdField,
      by: authorField,
    }),
    headers: KEY_HEADER,
    response: sentSignal,
    // No audit entry here, because the transaction that sends the signal adds its own.
    about: () => undefined,
    run: async (context) => {
      const { state, caller, body, params, signal } = context;
      const { name = '' } = params;
      rejectMask(body.payload);
      const task = await openRequestedTask(context);
      return runOnce(context, async (derivedId) => {
        const { id, wait, requestId = derivedId } = body;
        const by = formatAuthor(caller, body.by);
        const options = { signal, by, ...(id !== undefined && { id }), ...(wait !== undefined && { wait }) };
        const sender = toSignalSender(caller);
        const { duplicate } = await task.sendSignal(name, body.payload, withSender(options, sender, requestId));
        state.shared.forget('audit');
        return { taskId: task.taskId, name, duplicate };
      });
    },
  }),
];

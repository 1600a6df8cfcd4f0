import { withoutPasswords } from '@reeve/base';
import { isNamespaceName, NAMESPACE_NAME_RULE } from '@reeve/tasks/namespace-name';
import { isQueueName, QUEUE_NAME_RULE } from '@reeve/tasks/queue-name';
import { quote, usageError } from '../cli-error.ts';
import { optionValue } from './option-value.ts';

/** One non-blank line without control characters. */
const PROCESS_NAME = /^(?=.*\S)[^\p{Cc}]{1,128}$/u;

function validateQueue(text: string): string {
  if (isQueueName(text)) return text;
  throw usageError(`Invalid queue name ${quote(text)}`, `Use ${QUEUE_NAME_RULE}.`);
}

/** Parser for a task queue name. */
export const queueName = optionValue(validateQueue);

const parseQueues = optionValue((text) => {
  const names = text.split(',').map((name) => name.trim());
  const given = names.filter((name) => name !== '');
  return (given.length === 0 ? [text] : given).map(validateQueue);
});

/** Parser for a repeatable, comma-separated list of queues. */
export function addQueues(text: string, before: readonly string[] = []): readonly string[] {
  return [...new Set([...before, ...parseQueues(text)])];
}

export const namespaceName = optionValue((text) => {
  if (isNamespaceName(text)) return text;
  throw usageError(`Invalid namespace name ${quote(text)}`, `Use ${NAMESPACE_NAME_RULE}.`);
});

/** The error hides a password, because a database URL is easily given in place of the name. */
export function outboxName(text: string): string {
  if (isNamespaceName(text)) return text;
  throw usageError(`Invalid outbox name ${quote(withoutPasswords(text))}`, `Use ${NAMESPACE_NAME_RULE}.`);
}

/** Parser for the name of a process or an author. */
export const plainName = optionValue((text) => {
  if (PROCESS_NAME.test(text)) return text;
  throw usageError(`Invalid name ${quote(text)}`, 'Use one line of at most 128 characters.');
});

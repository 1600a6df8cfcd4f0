import { isRecord } from '@reeve/base';
import { readContent } from '@reeve/base/values';
import type { TaskSpec } from '@reeve/tasks';
import { MASK, maskValue, readInput, type TaskMasks } from '@reeve/tasks';
import { describeEncrypted } from '@reeve/tasks/encrypted';
import { formatValue } from '@reeve/tasks/value-text';

const PREVIEW_MAX = 160;

/** Summarizes a task's input in one line: its payload, a workflow's input, or a command line. */
export function previewWork(
  { work, encryptionKeyId }: Pick<TaskSpec, 'work' | 'encryptionKeyId'>,
  masks?: TaskMasks,
): string {
  if (encryptionKeyId !== undefined) return describeEncrypted(encryptionKeyId);
  if (work.kind === 'command') return truncate(work.shell ?? work.argv.join(' '));
  if (work.payloadBlob !== undefined) return masks === undefined ? `${work.payloadBlob.preview}…` : MASK;
  const input = readInput({ ...work, payload: maskValue(work.payload, masks?.payload ?? []) });
  if (input === undefined || input === null) return '';
  const content = readContent(input);
  if (!isRecord(content)) return truncate(formatValue(input));
  const fields = Object.entries(content).slice(0, PREVIEW_MAX);
  return truncate(fields.map(([name, value]) => `${name}: ${formatValue(value)}`).join(', '));
}

function truncate(text: string): string {
  if (text.length <= PREVIEW_MAX) return text;
  // Do not cut a surrogate pair in half.
  return `${text.slice(0, PREVIEW_MAX - 1).replace(/[\ud800-\udbff]$/, '')}…`;
}

/* Encrypts the payload of a task. It uses nothing of Node. */

import { isRecord } from '@reeve/base';
import { TAG } from '@reeve/base/values';
import { isEncrypted, toEncryptedValue } from '@reeve/tasks/encrypted';
import { type HandlerCall, isWorkflow } from '@reeve/tasks/workflow-handler';
import { invalid, quoteValue } from '../submit/argument-checks.ts';
import { decryptRecord, decryptValue } from './decrypt.ts';
import { getCipher, type Keyring } from './keyring.ts';

type Replace = (value: unknown) => unknown;

export interface PayloadKey {
  readonly keyring: Keyring | undefined;
  readonly keyId: string;
  /** What identifies a submit that may be repeated. See `Cipher.encrypt`. */
  readonly scope: string | undefined;
}

/**
 * Returns the encrypted payload. What its submitter has encrypted already needs no key.
 *
 * @param call has a stored form as its payload
 * @throws ReeveError `encryption_key_missing`, `invalid_task`
 */
export async function encryptPayload(call: HandlerCall, { keyring, keyId, scope }: PayloadKey): Promise<unknown> {
  const texts: string[] = [];
  mapValues(call, (value) => {
    if (isEncrypted(value)) requireSameKey(value.key, keyId);
    else texts.push(JSON.stringify(value ?? null));
  });
  if (texts.length === 0) return call.payload;
  const cipher = await getCipher(keyring, keyId);
  // Equal literals of a definition have to be equal when encrypted, so that a correction can reuse them.
  const shared = scope ?? (texts.length > 1 ? crypto.randomUUID() : undefined);
  const encrypted = (await Promise.all(texts.map((text) => cipher.encrypt(text, shared)))).values();
  return mapValues(call, (value) =>
    isEncrypted(value) ? value : toEncryptedValue(cipher, encrypted.next().value as string),
  );
}

/**
 * Encrypts the corrected definition of a workflow. A literal that the stored one has too keeps its ciphertext, so that only
 * the changed steps differ.
 */
export async function encryptCorrection<Workflow>(
  corrected: Workflow,
  stored: HandlerCall,
  key: PayloadKey,
): Promise<Workflow> {
  const literals: unknown[] = [];
  mapWorkflow((stored.payload as { readonly workflow: unknown }).workflow, (value) => literals.push(value));
  const plain = await Promise.all(literals.map((value) => decryptValue(key.keyring, value)));
  const known = new Map(plain.map((value, at) => [JSON.stringify(value), literals[at]]));
  const workflow = mapWorkflow(corrected, (value) => known.get(JSON.stringify(value)) ?? value);
  return ((await encryptPayload({ ...stored, payload: { workflow } }, key)) as { readonly workflow: Workflow })
    .workflow;
}

/** Returns the fingerprint of the key that has encrypted a payload. A workflow may have no value to tell it. */
export function findKeyCheck(call: HandlerCall): string | undefined {
  let check: string | undefined;
  mapValues(call, (value) => {
    if (isEncrypted(value)) check ??= value.check;
  });
  return check;
}

/** Returns the stored form. @throws ReeveError `encryption_key_missing`, `decryption_failed` */
export async function decryptPayload(keyring: Keyring | undefined, { payload }: HandlerCall): Promise<unknown> {
  return isEncrypted(payload)
    ? decryptValue(keyring, payload)
    : (await decryptRecord(keyring, { payload }, 'throw')).payload;
}

/** @throws ReeveError `invalid_task` */
export function requireSameKey(used: string, keyId: string | undefined): void {
  if (used === keyId) return;
  const own = keyId === undefined ? 'names no key' : `has the key ${quoteValue(keyId)}`;
  throw invalid(
    `The payload is encrypted with the key ${quoteValue(used)}, but the task ${own}.`,
    'Set "encryptionKeyId" to the key of the payload.',
  );
}

/** A command has no process with keys between its arguments and the machine, and its text is what operators review. */
export function toCommandError(subject: string): Error {
  const advice = 'Run the program from a handler, or submit the command with a connection that has no default key.';
  return invalid(`${subject} cannot be encrypted: its arguments, environment and output are stored as text.`, advice);
}

/**
 * Replaces the application's values in a payload. Masters plan with the definition of a workflow, so that keeps its steps
 * and references, and only its literal values are replaced.
 */
function mapValues(call: HandlerCall, replace: Replace): unknown {
  if (!isWorkflow({ work: call })) return replace(call.payload);
  const { workflow, input } = call.payload as Readonly<Record<string, unknown>>;
  return {
    ...(call.payload as object),
    workflow: mapWorkflow(workflow, replace),
    ...(input !== undefined && { input: replace(input) }),
  };
}

function mapWorkflow(workflow: unknown, replace: Replace): unknown {
  if (!isRecord(workflow) || !isRecord(workflow.steps)) return mapLiterals(workflow, replace);
  const steps = Object.entries(workflow.steps).map(([name, step]) => [name, mapStep(name, step, replace)]);
  return { ...mapFields(workflow, ['result'], replace), steps: Object.fromEntries(steps) };
}

function mapStep(name: string, step: unknown, replace: Replace): unknown {
  if (!isRecord(step)) return step;
  const { task, each, when } = step;
  const isCounted = isRecord(each) && ('$shards' in each || '$hosts' in each);
  const items = Array.isArray(each)
    ? each.map((item) => mapLiterals(item, replace))
    : isCounted
      ? each
      : mapLiterals(each, replace);
  return {
    ...step,
    ...(isRecord(task) && { task: mapTask(name, task, replace) }),
    ...(each !== undefined && { each: items }),
    ...(when !== undefined && { when: mapCondition(when, replace) }),
  };
}

function mapTask(step: string, task: Readonly<Record<string, unknown>>, replace: Replace): unknown {
  if (task.handler === undefined) throw toCommandError(`The command of step ${quoteValue(step)}`);
  if (!isWorkflow({ work: task })) return mapFields(task, ['payload'], replace);
  const payload = task.payload as Readonly<Record<string, unknown>>;
  return {
    ...task,
    payload: { ...mapFields(payload, ['input'], replace), workflow: mapWorkflow(payload.workflow, replace) },
  };
}

function mapCondition(condition: unknown, replace: Replace): unknown {
  if (Array.isArray(condition)) return condition.map((one) => mapCondition(one, replace));
  if (!isRecord(condition)) return condition;
  const nested = ['not', 'all', 'any'].filter((name) => condition[name] !== undefined);
  return {
    ...mapFields(condition, ['value', 'equals'], replace),
    ...Object.fromEntries(nested.map((name) => [name, mapCondition(condition[name], replace)])),
  };
}

function mapFields(record: Readonly<Record<string, unknown>>, names: readonly string[], replace: Replace): object {
  return {
    ...record,
    ...Object.fromEntries(
      names.filter((name) => name in record).map((name) => [name, mapLiterals(record[name], replace)]),
    ),
  };
}

/** Replaces each largest part that has no reference. */
function mapLiterals(value: unknown, replace: Replace): unknown {
  if (value === undefined || value === null) return value;
  if (!hasReference(value)) return replace(value);
  if (Array.isArray(value)) return value.map((item) => mapLiterals(item, replace));
  const record = value as Readonly<Record<string, unknown>>;
  return mapFields(
    record,
    isReference(record) ? ['default'] : Object.keys(record).filter((name) => name !== TAG),
    replace,
  );
}

function hasReference(value: unknown): boolean {
  return typeof value === 'object' && value !== null && (isReference(value) || Object.values(value).some(hasReference));
}

function isReference(value: object): boolean {
  return (
    typeof Reflect.get(value, '$from') === 'string' &&
    Object.keys(value).every((key) => key === '$from' || key === 'default')
  );
}

/* Shows a stored form to people. It accepts any JSON, including a malformed tag. */
import { isRecord } from '@reeve/base';
import { TAG } from '@reeve/base/values';
import { describeEncrypted, isEncrypted } from './encrypted.ts';

/** A value with members. */
export interface ValueBranch {
  /** Such as `{` or `Set [`. */
  readonly open: string;
  readonly close: string;
  /** The label is the key with its separator, and empty in a list. */
  readonly members: readonly { readonly label: string; readonly value: unknown }[];
}

/** Returns the members of a value, or the text of a value that has none. */
export function outlineValue(stored: unknown): ValueBranch | string {
  if (Array.isArray(stored)) return toList('[', stored);
  if (!isRecord(stored)) return JSON.stringify(stored) ?? 'undefined';
  if (isEncrypted(stored)) return describeEncrypted(stored.key);
  const { [TAG]: type, ...fields } = stored;
  if (type === undefined) return toObject(Object.entries(stored));
  if (isRecord(type)) {
    const absent = Array.isArray(type.undefined) ? type.undefined.filter((key) => !Object.hasOwn(fields, key)) : [];
    return toObject([...Object.entries(fields), ...absent.map((key) => [key, undefined])]);
  }
  return outlineTagged(type, fields.value) ?? toObject(Object.entries(stored));
}

function outlineTagged(type: unknown, value: unknown): ValueBranch | string | undefined {
  if (type === 'undefined') return type;
  if (typeof type !== 'string' || value === undefined || isRecord(value)) return undefined;
  if (!Array.isArray(value)) {
    if (type === 'number' || type === 'float') return String(value);
    return type === 'bigint' ? `${value}n` : `${type}(${JSON.stringify(value)})`;
  }
  if (type !== 'Map' && type !== 'object') return toList(type === 'tuple' ? '[' : `${type} [`, value);
  if (!value.every(Array.isArray)) return undefined;
  if (type === 'object') return toObject(value);
  const members = value.map(([key, member]) => ({ label: `${formatValue(key)} =>`, value: member }));
  return { open: 'Map {', close: '}', members };
}

function toList(open: string, items: readonly unknown[]): ValueBranch {
  return { open, close: ']', members: items.map((value) => ({ label: '', value })) };
}

function toObject(entries: readonly (readonly unknown[])[]): ValueBranch {
  return {
    open: '{',
    close: '}',
    members: entries.map(([key, value]) => ({ label: `${JSON.stringify(key)}:`, value })),
  };
}

/** Like `JSON.stringify`, and writes a tagged value as `Date("…")`, `12n` or `Set [1,2]`. */
export function formatValue(stored: unknown, indent = 0): string {
  const format = (value: unknown, margin: string): string => {
    const outline = outlineValue(value);
    if (typeof outline === 'string') return outline;
    const { open, close, members } = outline;
    const inner = margin + ' '.repeat(indent);
    const toPrefix = (label: string) => (label.endsWith('>') || (label !== '' && indent > 0) ? `${label} ` : label);
    const texts = members.map((member) => inner + toPrefix(member.label) + format(member.value, inner));
    return texts.length === 0 ? open + close : open + texts.join() + margin + close;
  };
  const json = JSON.stringify(stored, undefined, indent) ?? 'undefined';
  return json.includes(`"${TAG}"`) ? format(stored, indent === 0 ? '' : '\n') : json;
}

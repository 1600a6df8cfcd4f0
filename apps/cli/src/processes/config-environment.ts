import type { JsonValue } from '@reeve/configuration';

/**
 * Maps config values to environment variables: `billing/limits/max` to `BILLING_LIMITS_MAX`. Non-strings become JSON.
 */
export function toEnvironment(
  values: ReadonlyMap<string, JsonValue>,
  prefix: string,
): Readonly<Record<string, string>> {
  const named = [...values].map(([key, value]) => {
    const name = `${prefix}${key.toUpperCase().replaceAll(/[^A-Z0-9]/g, '_')}`;
    return [name, typeof value === 'string' ? value : JSON.stringify(value)] as const;
  });
  return Object.fromEntries(named);
}

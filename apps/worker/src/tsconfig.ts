import { dirname } from 'node:path';
import { messageOf } from '@reeve/base';
import { createPathsMatcher, getTsconfig, type TsConfigResult } from 'get-tsconfig';

/** The tsconfig.json that applies to a handler module. */
export type Tsconfig =
  | { readonly kind: 'none' }
  | { readonly kind: 'unreadable'; readonly reason: string }
  | {
      readonly kind: 'found';
      readonly directory: string;
      readonly compilerOptions: NonNullable<TsConfigResult['config']['compilerOptions']>;
      /** Returns the paths that `paths` and `baseUrl` map an import specifier to. */
      readonly mapSpecifier: (specifier: string) => readonly string[];
    };

/**
 * Reads the nearest tsconfig.json above a module, with everything that it extends. An unreadable one is not an error by
 * itself: production installations often lack the development dependency that it extends.
 */
export function findTsconfig(module: string): Tsconfig {
  try {
    const found = getTsconfig(dirname(module));
    if (found === null) return { kind: 'none' };
    return {
      kind: 'found',
      directory: dirname(found.path),
      compilerOptions: found.config.compilerOptions ?? {},
      mapSpecifier: createPathsMatcher(found) ?? (() => []),
    };
  } catch (error) {
    return { kind: 'unreadable', reason: messageOf(error) };
  }
}

import type { Backend } from './bullmq-system.ts';
import type { EngineName } from './engines.ts';
import type { System } from './system.ts';

/** One column of the table. Plain data, because worker processes receive it. */
export type Contender =
  | { readonly kind: 'reeve'; readonly checkout: string; readonly engine: EngineName }
  | { readonly kind: 'bullmq'; readonly directory: string; readonly backend: Backend }
  | { readonly kind: 'floor' }
  | { readonly kind: 'bare' };

/** Loads only the system in question, so that the others cost a worker process nothing. */
export async function loadSystem(contender: Contender): Promise<System> {
  if (contender.kind === 'floor') return new (await import('./floor-system.ts')).FloorSystem();
  if (contender.kind === 'bare') return new (await import('./bare-system.ts')).BareSystem();
  if (contender.kind === 'bullmq')
    return new (await import('./bullmq-system.ts')).BullMqSystem(contender.directory, contender.backend);
  return new (await import('./reeve-system.ts')).ReeveSystem(contender.checkout, contender.engine);
}

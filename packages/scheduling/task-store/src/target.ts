import type { Coordination } from '@reeve/client';
import type { Layout } from '@reeve/tasks';

/** A namespace, and the client through which to reach it. */
export interface Target {
  readonly client: Coordination;
  readonly layout: Layout;
}

import type { Visit } from './room.ts';

/** A request to a client process. */
export interface ToolRequest {
  readonly id: number;
  readonly tool: string;
  readonly what: string;
  readonly kind: string;
  readonly path: string;
  readonly name: string;
  readonly data: string;
  readonly initial: string;
  readonly priority?: number;
  readonly seconds: number;
  readonly rounds: number;
  readonly limit: number;
  readonly size: number;
  readonly room: string;
  readonly as: Visit['as'];
  readonly instance: string;
  readonly address: string;
  readonly port: number;
  readonly metadata: Readonly<Record<string, unknown>>;
}

/** The operations of one recipe on one path. */
export type Tool = Readonly<Record<string, (told: ToolRequest) => unknown>>;

import { CodedError } from '@reeve/base';

export type AgentFacts =
  | { readonly code: 'agent_running'; readonly pid: number; readonly directory: string }
  | { readonly code: 'release_missing'; readonly release: string }
  | { readonly code: 'release_refused'; readonly release: string; readonly reason: string }
  | { readonly code: 'secret_missing'; readonly variable: string; readonly file: string }
  | { readonly code: 'devices_busy'; readonly worker: string }
  | { readonly code: 'agent_options_invalid'; readonly option: string };

export class AgentError extends CodedError<AgentFacts> {}

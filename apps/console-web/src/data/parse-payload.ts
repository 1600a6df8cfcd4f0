import { RequestError } from './api.ts';

/** Parses the JSON that a user has typed. @throws RequestError */
export function parsePayload(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    const detail = `The payload is not valid JSON: ${(error as Error).message}. Example: {"by": "ada"}`;
    throw new RequestError({ code: 'invalid_argument', detail });
  }
}

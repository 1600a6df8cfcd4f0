/** The arguments after a handler: none if its payload is optional. */
export type OmittedPayload<Input> = undefined extends Input ? [] : null extends Input ? [] : [payload: Input];

/** The input of a handler without a schema. It excludes `undefined` if the handler does not expect the `null` that would arrive. */
export type PayloadInput<Payload> = null extends Payload
  ? Payload
  : [Payload] extends [ReturnType<() => void>]
    ? Payload
    : Exclude<Payload, undefined>;

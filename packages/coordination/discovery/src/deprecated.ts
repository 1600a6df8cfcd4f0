/** Deprecated aliases, kept for compatibility. */
export {
  /** @deprecated Use `SERVICE_TYPES`. */
  SERVICE_TYPES as serviceTypes,
} from './instance/service-instance.ts';

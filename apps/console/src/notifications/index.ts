/** Webhook targets for problem notifications, and the signing secret. */
export { isTargetName, NotifyStore, type NotifyTarget, TARGET_NAME_RULE } from './notify-store.ts';

import type { ApiRoute, RequestContext } from '../api/route.ts';

/** Records a change in the audit log before the response is sent. Worker traffic is too frequent to record. */
export async function auditRequest(route: ApiRoute, context: RequestContext<unknown, unknown>): Promise<void> {
  if (route.method === 'GET' || route.may === 'work') return;
  const about = route.about === undefined ? context.params : route.about(context as RequestContext<never, never>);
  if (about === undefined) return;
  const { state, caller } = context;
  await state.audit.note({ by: caller.name, call: `${route.method} ${route.path}`, about }, Date.now());
  state.shared.forget('audit');
}

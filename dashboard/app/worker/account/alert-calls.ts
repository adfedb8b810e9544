import { callOptions, type WorkerContext } from '../rpc/context.ts';
import { lazyCall } from '../rpc/lazy-call.ts';
import { parseHexId } from '../directory.ts';
import { alertsAmong, type Alert } from './alerts.ts';

const decisions = () => import('./decisions.ts');
const namesIn = lazyCall(decisions, (module) => module.namesIn);

export const alertCalls = {
  'account.pendingAlertKinds': pendingAlertKinds,
  'account.listAlerts': async (context: WorkerContext) => {
    const alerts = await alertsOf(context);
    return { alerts, names: await namesIn(context, alerts) };
  },
  'account.listDuplicates': async (context: WorkerContext, { person }: { person: string }) => {
    const found = await context
      .signedIn()
      .client.erasure.duplicates(parseHexId(person), callOptions(context));
    return found.map(({ erasure, fromMs }) => ({ erasure, fromMs }));
  },
  'account.decide': lazyCall(decisions, (module) => module.decide),
};

/** Loaded on demand, because it imports the care index, which patients do not need. */
const loadDoctorAlerts = () => import('../doctor/security-alerts.ts');

async function alertsOf(context: WorkerContext): Promise<Alert[]> {
  const { client, person } = context.signedIn();
  if (person.role === 'doctor') return await (await loadDoctorAlerts()).doctorAlerts(context);
  const options = { signal: context.signal };
  const wards = person.role === 'patient' ? await client.guardians.wards(client.keys.id, options) : [];
  return await alertsAmong(context, wards);
}

/** The kinds of the alerts that need the user's attention. */
async function pendingAlertKinds(context: WorkerContext): Promise<Alert['kind'][]> {
  const { id, role } = context.signedIn().person;
  const find = role === 'doctor' ? (await loadDoctorAlerts()).recentDoctorAlerts : alertsOf;
  return (await find(context))
    .filter((alert) => alert.kind !== 'erasure' || needsAttention(alert, id))
    .map(({ kind }) => kind);
}

/**
 * A request in the patient's own name always counts for her, because a thief may have made it. Others cannot cancel it, so
 * it counts for them only during its wait. A guardian's own request counts once he can complete it.
 */
function needsAttention(alert: Extract<Alert, { kind: 'erasure' }>, user: string): boolean {
  if (alert.person === user) return true;
  if (alert.isHersAlone) return Date.now() < alert.fromMs;
  return alert.by !== user || alert.mayComplete;
}

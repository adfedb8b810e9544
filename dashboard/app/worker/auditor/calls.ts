import { lookUpPeople } from '../directory.ts';
import { applyEmergencyAction, emergencyRows } from '../emergencies.ts';
import { callerOf, callOptions, type WorkerContext } from '../rpc/context.ts';
import { getReaderActivity } from './activity.ts';
import { getEventPage } from './events.ts';
import { exportAuditorFile } from './export.ts';
import { listUnusualEmergencies } from './unusual-emergencies.ts';
import { replayAndReport } from './verify-chain.ts';
import { countProfessionalTasks } from '../task-counts.ts';

/** The worker calls for an auditor's pages. */
export const auditorCalls = {
  /** The number of pending tasks, by page. */
  'auditor.countProfessionalTasks': countProfessionalTasks,
  'auditor.replayAndReport': replayAndReport,
  'auditor.getEventPage': getEventPage,
  'auditor.getReaderActivity': getReaderActivity,
  'auditor.listEmergencies': async (context: WorkerContext, { limit }: { limit: number }) =>
    emergencyRows(context.signedIn().client, { isEverywhere: true, limit }, callOptions(context)),
  'auditor.listUnusualEmergencies': listUnusualEmergencies,
  'auditor.listEmergencySearches': async (context: WorkerContext) => {
    const { client, options } = callerOf(context);
    const days = await client.identities.emergencySearches(options);
    const who = await lookUpPeople(
      client,
      days.map(({ doctor }) => doctor),
      options,
    );
    return days.map((day) => ({ ...day, doctor: who(day.doctor) }));
  },
  'auditor.applyEmergencyAction': applyEmergencyAction,
  /** The requests that this node's proxy reports having refused since it started; unverified. */
  'auditor.listRefusals': async (context: WorkerContext) => {
    const { client, options } = callerOf(context);
    const refusals = await client.audit.refusals(options);
    const ids = refusals.flatMap(({ about }) => (about === null ? [] : [about.delegate, about.patient]));
    const who = await lookUpPeople(client, ids, options);
    return refusals.map(({ about, ...one }) => ({
      ...one,
      about: about && { delegate: who(about.delegate), patient: who(about.patient) },
    }));
  },
  'auditor.exportAuditorFile': exportAuditorFile,
};

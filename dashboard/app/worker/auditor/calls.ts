import { isRecallLine } from '#client/sdk';
import { lookUpPeople, lookUpPerson, parseHexId } from '../directory.ts';
import { applyEmergencyAction, emergencyRows } from '../emergencies.ts';
import { findReaders } from '../patient/readers.ts';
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
  /** Everybody who has opened this account's record; null if it is not a patient's. */
  'auditor.listReaders': async (context: WorkerContext, { account }: { account: string }) => {
    const { client, options } = callerOf(context);
    if ((await lookUpPerson(client, account, options)).role !== 'patient') return null;
    const readers = await findReaders({ client, patient: parseHexId(account), options }, { hasKeys: false });
    const who = await lookUpPeople(
      client,
      readers.map(({ id }) => id),
      options,
    );
    return readers.map(({ id, line, isView, visits }) => ({
      person: who(id),
      kind: line.kind,
      code: line.action,
      timeMs: line.timeMs,
      isView,
      isRecall: isRecallLine(line),
      visits,
    }));
  },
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

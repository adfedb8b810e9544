import { equalBytes } from '#crypto';
import { ClientError } from '#client/sdk';
import type { WorkerContext } from '../rpc/context.ts';
import { requireInCharge, wardOf } from './doctor-access.ts';
import { selfOf } from './chart-access.ts';
import type { Self } from './chart-access.ts';
import { underShare } from '../sharing/share-reader.ts';

/** Whose record it is, in hex; empty for the reader's own. */
export interface Whose {
  patient: string;
  /** The share under which it is read, which says whose it is. */
  grant?: string;
}

export interface RecordPlace extends Whose {
  /** Its id in hex. */
  record: string;
}

export const isDoctor = (context: WorkerContext): boolean => context.signedIn().person.role === 'doctor';

/** As `ownerFor`, to read alone: a colleague with a share may too. */
export async function readerFor(context: WorkerContext, { patient, grant }: Whose): Promise<Self> {
  if (grant === undefined) return ownerFor(context, patient);
  return underShare(context, grant);
}

/** @throws ClientError `no-access` unless the reader is the patient, a guardian or a doctor in charge */
export async function ownerFor(context: WorkerContext, patient: string): Promise<Self> {
  if (isDoctor(context)) return requireInCharge(context, patient);
  return patient === '' ? selfOf(context) : requireGuardian(context, patient);
}

/** @throws ClientError `no-access` unless two administrators made the reader her guardian, until later than now */
async function requireGuardian(context: WorkerContext, patient: string): Promise<Self> {
  const self = wardOf(context, patient);
  const { client, options } = self;
  const [all, head] = await Promise.all([client.guardians.of(self.patient, options), client.head(options)]);
  const mine = all.find(({ guardian }) => equalBytes(guardian, client.keys.id));
  if (mine?.status !== 'active' || head.time >= mine.untilMs)
    throw new ClientError('no-access', { what: 'not the guardian' });
  return self;
}

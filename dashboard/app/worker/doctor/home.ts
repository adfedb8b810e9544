import { usableGrants } from '#client/sdk';
import type { WorkerContext } from '../rpc/context.ts';
import { countOpenRequests } from '../sharing/incoming-requests.ts';
import { EMERGENCY_SCAN_LIMIT, findEmergencies } from '../emergencies.ts';
import { proofAtHeight, type ProofView } from '../record/proof.ts';
import { cachedWorkList, workList, type WorkListRow } from './work-list.ts';

export interface DoctorHome {
  /** Null until something of it is known. */
  work: WorkListRow[] | null;
  /** The list is what it was last time, or not whole. */
  isLooking: boolean;
  /** Requests to this doctor that nobody has answered. */
  requests: number;
  /** Running grants of others to her. */
  shared: number;
  /** Grants that she gave and that run. */
  emergencies: number;
  /** Null until those three are counted. */
  proof: ProofView | null;
}

const UNCOUNTED = { requests: 0, shared: 0, emergencies: 0, proof: null };

/** The last list and who waits for her are there first: with hundreds of patients it takes longer to say what is new of each. */
export async function getDoctorHome(context: WorkerContext): Promise<DoctorHome> {
  const cached = cachedWorkList(context.signedIn().client).then((work) => {
    if (work !== undefined) context.part({ ...UNCOUNTED, work, isLooking: true });
    return work;
  });
  const [waiting, last] = await Promise.all([waitingFor(context), cached]);
  const show = (work: WorkListRow[] | null): void => context.part({ ...waiting, work, isLooking: true });
  show(last ?? null);
  const work = await workList(context, last, show);
  return { ...waiting, work, isLooking: false };
}

async function waitingFor(context: WorkerContext): Promise<Omit<DoctorHome, 'work' | 'isLooking'>> {
  const { client } = context.signedIn();
  const options = { signal: context.signal };
  const [requests, received, emergencies, head] = await Promise.all([
    countOpenRequests(client, options),
    client.sharing.received(options),
    findEmergencies(client, { isOwn: true, limit: EMERGENCY_SCAN_LIMIT }, options),
    client.head(options),
  ]);
  return {
    requests,
    shared: (await usableGrants(client, received, { signal: context.signal })).length,
    emergencies: emergencies.concerns.filter(
      ({ emergency: { phase } }) => phase === 'open' || phase === 'waiting',
    ).length,
    proof: await proofAtHeight(client, head.height, options),
  };
}

import { toHex } from '#crypto';
import { isInCharge, savedCareIndex, usableGrants, type CareIndex } from '#client/sdk';
import type { WorkerContext } from '../rpc/context.ts';
import { EMERGENCY_SCAN_LIMIT, findEmergencies } from '../emergencies.ts';
import { proofAtHeight, type ProofView } from '../record/proof.ts';
import { careIndex } from '../care-index.ts';

export interface DoctorHome {
  /** The number of patients in the doctor's care, including team patients. */
  patients: number;
  /** The number of patients who have recovered their accounts and are waiting for their keys. */
  sealedOut: number;
  /** The patients are counted from the saved index. */
  isLooking: boolean;
  /** The number of patients of whom the doctor has a running share. */
  shared: number;
  /** The number of the doctor's open or pending emergency accesses. */
  emergencies: number;
  proof: ProofView;
}

type Counts = Pick<DoctorHome, 'patients' | 'sealedOut'>;

/** Sends the tasks first, because the first load has to read every patient. */
export async function getDoctorHome(context: WorkerContext): Promise<DoctorHome> {
  const saved = savedCareIndex(context.signedIn().client).then(countsOf);
  const showWaiting = async (): Promise<Awaited<ReturnType<typeof waitingFor>>> => {
    const [waiting, last] = await Promise.all([waitingFor(context), saved]);
    context.part({ ...waiting, ...last, isLooking: true });
    return waiting;
  };
  const [waiting, index] = await Promise.all([showWaiting(), careIndex(context)]);
  return { ...waiting, ...countsOf(index), isLooking: false };
}

const countsOf = (index: CareIndex): Counts => ({
  patients: index.patients.filter((one) => isInCharge(one) || one.facts.periods.length > 0).length,
  sealedOut: index.patients.filter(({ facts }) => facts.own?.isSealedOut).length,
});

async function waitingFor(context: WorkerContext): Promise<Omit<DoctorHome, keyof Counts | 'isLooking'>> {
  const { client } = context.signedIn();
  const options = { signal: context.signal };
  const [received, emergencies, head] = await Promise.all([
    client.sharing.currentReceived(options),
    findEmergencies(client, { isOwn: true, limit: EMERGENCY_SCAN_LIMIT }, options),
    client.head(options),
  ]);
  const usable = await usableGrants(client, received, options);
  return {
    shared: new Set(usable.map(({ patient }) => toHex(patient))).size,
    emergencies: emergencies.concerns.filter(
      ({ emergency: { phase } }) => phase === 'open' || phase === 'waiting',
    ).length,
    proof: await proofAtHeight(client, head.height, options),
  };
}

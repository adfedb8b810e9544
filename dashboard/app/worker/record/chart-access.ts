import { toHex } from '#crypto';
import type { CallOptions, PhrClient } from '#client/sdk';
import type { WorkerContext } from '../rpc/context.ts';
import type { Step } from '../rpc/protocol.ts';
import type { ShareReader } from '../sharing/share-reader.ts';

/** The signed-in patient: her client, her id, and what every call to the network takes. */
export interface Self {
  client: PhrClient;
  patient: Uint8Array;
  options: Pick<CallOptions, 'reports' | 'known'> & { signal: AbortSignal; onProgress: (step: Step) => void };
  /** For who has no keys of the record: the share through which it is read. */
  share?: ShareReader;
}

export function selfOf(context: WorkerContext): Self {
  const { client } = context.signedIn();
  const onProgress = (step: Step): void => context.progress(step);
  return { client, patient: client.keys.id, options: { signal: context.signal, onProgress } };
}

/** FHIR reference to the patient in what this browser writes: her id, which is no name. */
export const subjectOf = ({ patient }: Self): string => `Patient/${toHex(patient)}`;

import { toHex } from '#crypto';
import type { CallOptions, PhrClient } from '#client/sdk';
import type { WorkerContext } from '../rpc/context.ts';
import type { ProgressStep } from '../rpc/protocol.ts';
import type { ShareReader } from '../sharing/share-reader.ts';

/** The signed-in patient: her client, her id, and what every call to the network takes. */
export interface ChartAccess {
  client: PhrClient;
  patient: Uint8Array;
  options: Pick<CallOptions, 'reports' | 'known'> & {
    signal: AbortSignal;
    onProgress: (step: ProgressStep) => void;
  };
  /** For who has no keys of the record: the share through which it is read. */
  share?: ShareReader;
}

export function ownChartAccess(context: WorkerContext): ChartAccess {
  const { client } = context.signedIn();
  const onProgress = (step: ProgressStep): void => context.progress(step);
  return { client, patient: client.keys.id, options: { signal: context.signal, onProgress } };
}

/** FHIR reference to the patient in what this browser writes: her id, which is no name. */
export const patientReference = ({ patient }: ChartAccess): string => `Patient/${toHex(patient)}`;

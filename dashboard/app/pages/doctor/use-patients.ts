import { useMemo } from 'preact/hooks';
import { useCall, type CallState } from '../../state/use-call.ts';
import { mergePatients, type ListedPatient } from './patient-list.ts';

export interface Patients {
  rows: ListedPatient[];
  /** The calls that supply the list. If one fails, the patients from the others are still listed. */
  sources: CallState<unknown>[];
  /** Whether every source has loaded, so that an unlisted patient is definitely not in the user's care. */
  isWhole: boolean;
  reload: () => void;
}

/** Loads the combined patient list, for the patients page and for every form that asks for a patient. */
export function usePatients({ isHurried = false } = {}): Patients {
  const inCare = useCall('doctor.listPatients', { isHurried });
  const shares = useCall('doctor.listSharedWithMe', undefined);
  const emergencies = useCall('doctor.listRunningEmergencies', undefined);
  const parts = [valueOf(inCare), valueOf(shares), valueOf(emergencies)] as const;
  const rows = useMemo(() => mergePatients(parts[0] ?? [], parts[1] ?? [], parts[2] ?? []), [...parts]);
  const sources = [inCare, shares, emergencies];
  const isWhole = sources.every((one) => one.kind === 'ready' && !one.isPart);
  return { rows, sources, isWhole, reload: inCare.reload };
}

export const valueOf = <T>(state: CallState<T>): T | undefined =>
  state.kind === 'ready' ? state.value : undefined;

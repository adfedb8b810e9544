import { useMemo } from 'preact/hooks';
import { useCall, type CallState } from '../../state/use-call.ts';
import { useEndedShares, type EndedSharePages } from './ended-shares.tsx';
import { mergePatients, type ListedPatient } from './patient-list.ts';

export interface Patients {
  rows: ListedPatient[];
  /** The calls that supply the list. If one fails, the patients from the others are still listed. */
  sources: CallState<unknown>[];
  /** Whether every source has loaded, so that an unlisted patient is definitely not in the user's care. */
  isWhole: boolean;
  /** The rows have only the ended shares that were asked for, and those with unread notes. */
  ended: EndedSharePages;
  reload: () => void;
}

/** Loads the combined patient list, for the patients page and for every form that asks for a patient. */
export function usePatients({ isHurried = false } = {}): Patients {
  const inCare = useCall('doctor.listPatients', { isHurried });
  const shares = useCall('doctor.listSharedWithMe', undefined);
  const emergencies = useCall('doctor.listRunningEmergencies', undefined);
  const parts = [valueOf(inCare), valueOf(shares), valueOf(emergencies)] as const;
  const ended = useEndedShares();
  const rows = useMemo(() => {
    // A share that has just ended may be in both lists.
    const all = new Map([...(parts[1] ?? []), ...ended.rows].map((share) => [share.id, share]));
    return mergePatients(parts[0] ?? [], [...all.values()], parts[2] ?? []);
  }, [...parts, ended.rows]);
  const sources = [inCare, shares, emergencies];
  const isWhole = sources.every((one) => one.kind === 'ready' && !one.isPart);
  return { rows, sources, isWhole, ended, reload: inCare.reload };
}

export const valueOf = <T>(state: CallState<T>): T | undefined =>
  state.kind === 'ready' ? state.value : undefined;

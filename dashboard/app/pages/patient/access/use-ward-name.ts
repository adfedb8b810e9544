import { useCall } from '../../../state/use-call.ts';
import { personNameText } from '../../common/name-text.ts';

/** The name of the guardian's ward with this hex id. An empty id makes no call. */
export function useWardName(ward: string): string {
  const state = useCall('patient.listGuardians', undefined, ward !== '');
  const wards = state.kind === 'ready' ? state.value.wards : [];
  return personNameText(wards.find(({ patient }) => patient === ward)?.patientName ?? '', ward);
}

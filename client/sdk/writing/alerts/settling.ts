/** Validates a doctor's choice of the measures whose brief episodes may settle. Loaded on demand. */
import { EPISODE_BOUNDS, hasEpisodeBounds } from '#client/clinical';
import { ClientError } from '#node/api';

/** @throws ClientError `input-invalid` */
export function checkSettling(settling: unknown, birthDate: string | undefined, nowMs: number): void {
  const codes: readonly unknown[] = Object.keys(EPISODE_BOUNDS);
  if (!Array.isArray(settling) || !settling.every((code) => codes.includes(code)))
    throw new ClientError('input-invalid', { what: `settling takes only the codes ${codes.join(' and ')}` });
  if (settling.length > 0 && !hasEpisodeBounds(birthDate, nowMs))
    throw new ClientError('input-invalid', { what: 'settling applies only to adults' });
}

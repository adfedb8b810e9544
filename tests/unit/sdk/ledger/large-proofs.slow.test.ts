import { expect, it } from 'vitest';
import { PROOF_BYTES_MAX, STATE_VALUE_BYTES_MAX } from '#consensus/ledger';
import { openClinic } from '../support/clinic.ts';

it('reads entries that together exceed one proof, as hundreds of grants among eight members do', async () => {
  const { network, maria } = await openClinic();
  const keys = Array.from({ length: PROOF_BYTES_MAX / STATE_VALUE_BYTES_MAX }, (_, i) =>
    new Uint8Array(32).fill(i),
  );
  network.state = network.state.with(
    keys.map((key) => [key, new Uint8Array(STATE_VALUE_BYTES_MAX)] as const),
  );
  network.commit([]);
  const { get } = await maria.read(keys);
  expect(keys.map((key) => get(key)?.length)).toEqual(keys.map(() => STATE_VALUE_BYTES_MAX));
});

import { expect, it } from 'vitest';
import { verifyAudit } from '#client/sdk';
import { LIST, PROOF_BYTES_MAX, STATE, STATE_VALUE_BYTES_MAX, type StateChange } from '#consensus/ledger';
import { NOVEMBER, openClinic } from '../support/clinic.ts';

it('reads entries that together exceed one proof, as hundreds of grants among eight members do', async () => {
  const { network, alice } = await openClinic();
  const keys = Array.from({ length: PROOF_BYTES_MAX / STATE_VALUE_BYTES_MAX }, (_, i) =>
    new Uint8Array(32).fill(i),
  );
  network.state = network.state.with(
    keys.map((key) => [key, new Uint8Array(STATE_VALUE_BYTES_MAX)] as const),
  );
  network.commit([]);
  const { get } = await alice.read(keys);
  expect(keys.map((key) => get(key)?.length)).toEqual(keys.map(() => STATE_VALUE_BYTES_MAX));
});

it('exports an audit whose grants exceed one proof', async () => {
  const { network, maria, bob } = await openClinic();
  const patient = maria.keys.id;
  const { grant } = await maria.sharing.grant({
    patient,
    delegate: bob.keys.id,
    categories: ['vital-signs'],
    months: [NOVEMBER],
    purpose: 'TREAT',
    expiresAtMs: network.timeMs + 86_400_000,
  });
  const rekey = { X: grant, commitments: Array.from({ length: 64 }, () => grant) };
  const large = STATE.grant.encode({
    ...STATE.grant.read((key) => network.state.get(key), grant)!,
    rekeys: Array.from({ length: 64 }, () => rekey),
  });
  const count = Math.ceil(PROOF_BYTES_MAX / large.length);
  const list = LIST['grants-of'];
  const changes: StateChange[] = [[list.count.key(patient), list.count.encode({ count })]];
  for (let i = 0; i < count; i++) {
    const id = new Uint8Array(32).fill(i);
    changes.push([list.item.key(patient, i), id], [STATE.grant.key(id), large]);
  }
  network.state = network.state.with(changes);
  network.commit([]);
  const file = await maria.audit.export(patient);
  expect(verifyAudit(network.backend, network.genesisBytes, file).grants.length).toBe(count);
});

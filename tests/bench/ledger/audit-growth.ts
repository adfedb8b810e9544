/**
 * Measures how much one audit line adds to the state and to the blocks, by the number of records that it
 * lists.
 *
 * `node tests/bench/ledger/audit-growth.ts`
 */
import { readAuditCount, readsOf } from '#consensus/ledger';
import { openClinic, wearableReadings } from '../../unit/sdk/support/clinic.ts';

const LINES = 50;
const { network, maria, alice } = await openClinic();
const patient = maria.keys.id;
const uploaded = await maria.records.upload({ patient, records: wearableReadings(64) });

const sizes = () => ({
  lines: readAuditCount(readsOf(network.state), patient),
  state: network.state.entries().reduce((sum, [key, value]) => sum + key.length + value.length, 0),
  blocks: network.chain.reduce((sum, { block }) => sum + block.length, 0),
});

for (const count of [0, 1, 10, 64]) {
  const records = uploaded.slice(0, count).map(({ recordId }) => recordId);
  const before = sizes();
  for (let i = 0; i < LINES; i += 1)
    await alice.submit('access.report', { patient, records, action: count === 0 ? 'search' : 'open' });
  const after = sizes();
  const perLine = (part: 'state' | 'blocks'): number =>
    Math.round((after[part] - before[part]) / (after.lines - before.lines));
  process.stdout.write(
    `${count} records: ${perLine('state')} bytes of state, ${perLine('blocks')} bytes as a block of its own\n`,
  );
}

import { expect, it, onTestFinished } from 'vitest';
import { connect, resourceRecord } from '#client/sdk';
import { WAIT_MS } from '../tier.ts';
import { memoryReportStore } from '../unit/sdk/support/memory-report-store.ts';
import { FourNodes } from './support/four-nodes.ts';

const OTHERS = ['east', 'south', 'west'] as const;
const DAY_MS = 86_400_000;

it('a doctor signs in, reads and writes at a node that has been isolated for a day', async () => {
  const nodes = await FourNodes.open('day-long cut', 27_400);
  onTestFinished(() => nodes.close(false));
  const [maria, alice] = [
    await nodes.admit('maria', 'patient', 'north'),
    await nodes.admit('alice', 'doctor', 'north'),
  ];
  const patient = maria.keys.id;
  await nodes.administrators('north')[0].care.assign(patient, alice.keys.id);
  await maria.care.acceptAssignment(alice.keys.id);
  const condition = (text: string) => ({ resourceType: 'Condition', code: { text } });
  await maria.createResource(condition('Asthma'));
  const ward = {
    node: nodes.plan.nodes[0]!.apiUrl,
    genesis: nodes.genesisBytes,
    backend: nodes.backend,
    offlineStore: memoryReportStore(),
  };
  const unlock = { kind: 'passphrase', name: 'alice', passphrase: 'nine lanterns by the river' } as const;
  await (await connect({ ...ward, keys: alice.keys })).account.addPassphrase(unlock);

  for (const name of OTHERS) await nodes.stop(name);
  nodes.pass(DAY_MS);
  await expect.poll(() => nodes.status('north')?.condition).toBe('stopped');
  const doctor = await connect({ ...ward, unlock });
  expect((await doctor.head()).time).toBeLessThan(nodes.clock.now() - DAY_MS / 2);
  expect(await doctor.searchResources({ patient, type: 'Condition' })).toMatchObject({
    complete: true,
    resources: [condition('Asthma')],
  });
  expect(
    (await doctor.outbox.save({ patient, records: [resourceRecord(condition('Pneumonia'))] })).kind,
  ).toBe('pending');
  expect(await doctor.records.pendingReports()).toBeGreaterThan(0);

  for (const name of OTHERS) await nodes.start(name);
  expect(await doctor.outbox.flush({ patienceMs: WAIT_MS })).toHaveLength(1);
  await doctor.records.flushReports({ patienceMs: WAIT_MS });
  expect((await maria.searchResources({ type: 'Condition' })).resources).toHaveLength(2);
  expect((await maria.audit.whoHasSeen(patient)).lines.map(({ action }) => action)).toContain('open');
});

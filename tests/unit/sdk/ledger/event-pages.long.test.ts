import { beforeAll, describe, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { ChainReplay, type EventRange, type LedgerEventSummary } from '#client/sdk';
import type { ReplayedEvent } from '../../../../client/sdk/network/ledger/event-details.ts';
import { failureCode, openClinic, registerAndApprove, type Clinic } from '../support/clinic.ts';

/** More blocks with events than fit in one page, and in total more than the directory returns at once. */
const BUSY_BLOCKS = 2_200;

let clinic: Clinic;
/** All events, newest first. */
let all: ReplayedEvent[];

const namesOf = (events: readonly LedgerEventSummary[]): string[] =>
  events.map(({ height, transaction }) => `${height} ${toHex(transaction)}`);

async function stretchesOf(range: EventRange): Promise<LedgerEventSummary[][]> {
  const stretches: LedgerEventSummary[][] = [];
  for (let before: number | undefined = Number.POSITIVE_INFINITY; before !== undefined;) {
    const { entries, next, total } = await clinic.alice.chain.eventsIn({ ...range, before });
    expect(total).toBe(all.length);
    stretches.push([...entries]);
    before = next?.before;
  }
  return stretches;
}

beforeAll(async () => {
  clinic = await openClinic();
  const { network, alice, maria } = clinic;
  const olga = await registerAndApprove(network, 'olga', 'patient');
  for (let i = 0; i < BUSY_BLOCKS; i += 1) {
    const [who, patient] = i % 500 === 0 ? [alice, maria] : [olga, olga];
    await who.submit('access.report', { patient: patient.keys.id, records: [], action: 'search' });
    if (i % 100 === 0) network.commit([]);
  }
  const replay = new ChainReplay(alice);
  await replay.catchUp();
  all = replay.events.toReversed();
});

describe('pages of events', () => {
  it('the pages contain each event of a full replay exactly once', async () => {
    const stretches = await stretchesOf({});
    expect(stretches.length).toBeGreaterThan(2);
    expect(namesOf(stretches.flat())).toEqual(namesOf(all));
  });

  it.each([3, 1_000, BUSY_BLOCKS - 20])('seeking back %i events takes only a few requests', async (ago) => {
    const [fromMs, toMs] = [all[ago + 5]!.timeMs, all[ago]!.timeMs];
    clinic.network.requests.length = 0;
    expect((await stretchesOf({ fromMs, toMs })).map(namesOf)).toEqual([
      namesOf(all.slice(ago + 1, ago + 6)),
    ]);
    expect(clinic.network.requests.length).toBeLessThan(60);
  });

  it.each([Number.POSITIVE_INFINITY, 1_000])(
    'one patient’s events are returned in a single page, however far apart they are',
    async (count) => {
      const patient = clinic.maria.keys.id;
      const toMs = all.slice(-count)[0]!.timeMs + 1;
      const hers = all.filter(
        (event) =>
          toHex(event.patient ?? event.sender) === toHex(patient) &&
          event.kind !== 'record.anchor' &&
          event.timeMs < toMs,
      );
      expect(hers.length).toBeGreaterThan(3);
      expect((await stretchesOf({ patient, toMs })).map(namesOf)).toEqual([namesOf(hers)]);
    },
  );

  it('a page is rejected when the node returns an altered block', async () => {
    clinic.network.tampering.ledger = ({ block, certificate }) => ({
      block: block.map((byte, i) => (i === block.length - 5 ? byte ^ 1 : byte)),
      certificate,
    });
    expect(await failureCode(clinic.alice.chain.eventsIn({}))).toBe('proof-invalid');
    clinic.network.tampering = {};
  });
});

import { expect, it } from 'vitest';
import { utf8 } from '#crypto';
import { AlertLister } from '../../../client/sdk/writing/alerts/alert-list.ts';

it('a list keeps its alerts while another list empties the full cache', async () => {
  const hits = Array.from({ length: 10_001 }, (_, i) => ({ recordId: utf8(`${i}`), writer: utf8('w') }));
  const [busy, quiet] = [{ patient: utf8('busy') }, { patient: utf8('quiet') }];
  const lister = new AlertLister({
    records: {
      search: async ({ patient }) => ({ hits: patient === busy.patient ? hits : [], complete: true }),
      hasMergeChanged: async () => false,
      openAll: async (some) => some.map((hit) => ({ hit, keywords: [], resource: utf8('{}') })),
    },
    superseded: {
      remember() {},
      async mark(source, some) {
        if (source === busy) await lister.list(quiet, {});
        return some;
      },
    },
  });
  lister.acknowledgements = async () => [];
  expect((await lister.list(busy, {})).alerts.flatMap((alert) => alert.hits).length).toBe(hits.length);
});

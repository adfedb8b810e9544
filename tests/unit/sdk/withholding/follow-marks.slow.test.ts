import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Chart } from '#client/sdk';
import { bundle, everyWord, medicine, now, openScene, potassium, RESTRICTED, version } from './scene.ts';

let scene: Awaited<ReturnType<typeof openScene>>;
let own: Chart;
let shared: Chart;
beforeAll(async () => {
  scene = await openScene();
  ({ own } = scene);
  ({ shared } = await scene.share());
});
afterAll(() => scene[Symbol.dispose]());

const result = (id: string, more = {}) => potassium({ id, code: { text: id }, ...more });
const report = (id: string, results: string[], more = {}) => ({
  resourceType: 'DiagnosticReport',
  id,
  status: 'final',
  effectiveDateTime: now(),
  result: results.map((one) => ({ reference: `Observation/${one}` })),
  ...more,
});
const entry = async (id: string) =>
  (await own.search()).entries.find(({ resource }) => resource['id'] === id)!;

it('keeps a restricted result withheld when its unrestricted report returns', async () => {
  await own.import(
    bundle(
      report('a', ['a1', 'a2']),
      result('a1', { code: { text: 'zqhiv' }, meta: RESTRICTED }),
      result('a2', { code: { text: 'zqplain' } }),
    ),
  );
  const panel = await entry('a');
  await own.withhold(panel);
  await own.stopWithholding(panel);
  expect((await everyWord(shared)).match(/zqhiv|zqplain/g)).toEqual(['zqplain']);
});

it('withholds the earlier version of a restricted result whose date was corrected', async () => {
  const dated = (effectiveDateTime: string, year: number, meta = {}) =>
    bundle(result('zqmoved', { effectiveDateTime, ...version('zqmoved', year, meta) }));
  await own.import(dated(now(), 2024));
  await own.import(dated('2022-06-01', 2025, RESTRICTED));
  expect(await everyWord(shared)).not.toContain('zqmoved');
});

it('shares the correction of an allowed repeat, unless only that puts it on the withheld line', async () => {
  await own.withhold(await own.create(medicine('zqlithium')), { withLine: true });
  for (const [name, text] of [
    ['zqlithium', 'zqallowed'],
    ['zqother', 'zqrenamed'],
  ] as const) {
    const repeat = await own.create(medicine(name));
    if (name === 'zqother') await own.withhold(repeat);
    await own.stopWithholding(repeat);
    await own.update(repeat, medicine('zqlithium', { note: [{ text }] }));
  }
  expect((await everyWord(shared)).match(/zqallowed|zqrenamed/g)).toEqual(['zqallowed']);
});

it('shares the correction of an allowed result of a withheld report', async () => {
  await own.import(bundle(report('b', ['b1'], { meta: RESTRICTED }), result('b1', version('b1', 2024))));
  await own.stopWithholding(await entry('b1'));
  await own.import(bundle(result('b1', { ...version('b1', 2025), note: [{ text: 'zqright' }] })));
  expect(await everyWord(shared)).toContain('zqright');
});

it('withholds the imported result of a report that was written here', async () => {
  await own.import(bundle(result('zqnamed')));
  await own.create(report('c', ['zqnamed'], { meta: RESTRICTED }));
  expect(await everyWord(shared)).not.toContain('zqnamed');
});

it("withholds a report's images, and the members of a panel that it contains", async () => {
  await own.import(
    bundle(
      report('d', [], {
        meta: RESTRICTED,
        contained: [result('panel', { hasMember: [{ reference: 'Observation/zqmember' }] })],
        result: [{ reference: '#panel' }],
        media: [{ link: { reference: 'Media/zqimage' } }],
      }),
      result('zqmember'),
      { resourceType: 'Media', id: 'zqimage', createdDateTime: now(), content: { data: btoa('image') } },
    ),
  );
  expect((await everyWord(shared)).match(/zqmember|zqimage/g)).toBeNull();
});

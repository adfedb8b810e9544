// @vitest-environment happy-dom
import { afterEach, expect, it, vi } from 'vitest';
import { buildPatientBanner, createRecordContext, HEART_RATE, measure } from '#client/clinical';
import { t } from '../../../../dashboard/app/i18n/translate.ts';
import { Page as SharedPage } from '../../../../dashboard/app/pages/doctor/shared-record.tsx';
import { Page as StartPage } from '../../../../dashboard/app/pages/public/start.tsx';
import { UnlockForm } from '../../../../dashboard/app/pages/public/unlock-form.tsx';
import { Page as EncryptedPage } from '../../../../dashboard/app/pages/record/encrypted-view.tsx';
import { CohortPlot } from '../../../../dashboard/app/pages/researcher/cohort-plot.tsx';
import { KeyParts } from '../../../../dashboard/app/pages/sharing/key-parts.tsx';
import { networkStatus } from '../../../../dashboard/app/state/network.ts';
import { resourceDisplayView } from '../../../../dashboard/app/worker/record/resource-view.ts';
import { field, press, screen, show, signIn, textOf, visit, worker } from './dom.ts';

vi.mock('../../../../dashboard/app/pages/record/patient-chart.tsx', () => ({
  PatientChart: ({ notices }) => notices,
}));
vi.mock('../../../../dashboard/app/design/plot/plot-canvas.tsx', () => ({ PlotCanvas: () => null }));

afterEach(() => vi.unstubAllGlobals());

const accounts = [
  { name: 'ove', passphrase: 'one', person: 'Ove', role: 'patient', institution: 'north', url: '' },
  { name: 'alice', passphrase: 'two', person: 'Alice', role: 'doctor', institution: 'north', url: '' },
  {
    name: 'bob',
    passphrase: 'three',
    person: 'Bob',
    role: 'doctor',
    institution: 'east',
    url: 'http://east.localhost:7411',
  },
].map((one, i) => ({ ...one, suggestion: ['accesses', 'storage', 'network'][i] }));

function beAtNorth({ devnet }): void {
  networkStatus.value = { name: 'north', devnet };
  const answer = async (path) => ({ ok: path === '/sample-accounts.json', json: async () => accounts });
  vi.stubGlobal('fetch', vi.fn(answer));
}

it('signs a sample person in with one click, by her passphrase', async () => {
  beAtNorth({ devnet: true });
  await show(StartPage);
  await press(/^Alice/);
  expect(worker.inputs('account.unlock')).toEqual([{ kind: 'passphrase', name: 'alice', passphrase: 'two' }]);
});

it.each([
  ['north.localhost', 'http://east.localhost:7411/?sample=bob'],
  ['127.0.0.1', 'http://127.0.0.1:7411/?sample=bob'],
])('sends a visitor at %s to %s for a person of another institution', async (hostname, address) => {
  beAtNorth({ devnet: true });
  await show(StartPage);
  vi.stubGlobal('location', { hostname, assign: vi.fn() });
  await press(/^Bob/);
  expect(String(location.assign.mock.lastCall)).toBe(address);
  expect(worker.inputs('account.unlock')).toEqual([]);
});

it.each([
  [true, ['ove'], '/'],
  [false, [], '/doctor'],
])('on a devnet (%s), a link to Ove signs in %j in place of Alice', async (devnet, names, path) => {
  beAtNorth({ devnet });
  await signIn({ role: 'doctor', account: 'alice' });
  await visit('/?sample=ove');
  await show(StartPage);
  expect(worker.inputs('account.unlock').map(({ name }) => name)).toEqual(names);
  expect(location.pathname).toBe(path);
});

it('says what to try as each person, in the words of the controls that it names', async () => {
  beAtNorth({ devnet: true });
  await show(StartPage);
  for (const [name, label] of [
    [/^Ove/, 'shell.menu.sharing'],
    [/^Alice/, 'record.node'],
    [/^Bob/, 'shell.network'],
  ])
    expect(textOf(screen.getByRole('button', { name }))).toContain(`“${t(label)}”`);
});

it('offers nobody at a real node, and does not ask it', async () => {
  beAtNorth({ devnet: false });
  await show(StartPage);
  expect(textOf()).not.toContain(t('public.sample'));
  expect(fetch.mock.calls.map(([path]) => path)).not.toContain('/sample-accounts.json');
});

it('offers only the locked account on the lock screen', async () => {
  beAtNorth({ devnet: true });
  await show(UnlockForm, { account: 'ove' });
  expect(textOf(screen.getByRole('group'))).toBe(`${t('public.sample')}Ove Patient, north`);
});

it.each([
  [4, 3, /4 institutions each hold one part .* takes 3 parts/],
  [2, 2, /2 institutions each hold one part .* takes 2 parts/],
  [1, 1, /^Each institution in the network holds a key/],
  [4, 1, /^Each institution in the network holds a key/],
])(
  'says who holds a share’s key among %i institutions with a threshold of %i',
  async (holders, threshold, text) => {
    worker.answer('share.getKeyParts', { holders, threshold });
    await show(KeyParts);
    expect(textOf()).toMatch(text);
  },
);

const person = { name: 'Ove', born: '' };
const terms = {
  id: 'g',
  patient: 'p',
  person,
  issuer: 'a',
  issuerName: 'Alice',
  home: 'north',
  state: 'running',
  threshold: 3,
};
const share = { ...terms, purpose: 'TREAT', message: '', expiresAtMs: 0, categories: [], periods: [] };

it.each([
  ['in the share’s line', [], 3, true],
  ['with the receipts if there are several shares', [{ ...share, id: 'h' }], 3, false],
  ['with the receipts if they are many', [], 11, false],
])('names the proxies once, %s', async (_, others, count, isInLine) => {
  const institutions = Array.from({ length: count }, (__, i) => `n${i + 10}`);
  const receipts = [{ name: 'receipt', institutions }];
  worker.answer('doctor.getSharedGrant', { ...share, others, otherTerms: [] });
  worker.answer('doctor.watchOpenings', { count: 1, height: 1, receipts, liars: [], refusals: [] });
  await show(SharedPage, { parameters: { grant: 'g' } });
  expect(textOf(document.querySelector('summary')).includes('opened through n10, n11, n12')).toBe(isInLine);
  expect(textOf().includes('Opened through: n10')).toBe(!isInLine);
});

it('shows a reading beside its encrypted bytes, under its patient’s banner', async () => {
  const pulse = measure(
    HEART_RATE,
    { value: 162 },
    { subject: 'Patient/1', effective: '2026-01-01T08:00:00Z' },
  );
  const read = resourceDisplayView(pulse, createRecordContext([pulse], { nowMs: 0 }));
  const banner = {
    ...buildPatientBanner(createRecordContext([], { nowMs: 0 })),
    name: 'VOGEL, Erna',
    gap: null,
  };
  worker.answer('record.recordView', { read, banner, files: [], attachments: [] });
  worker.answer('record.encryptedView', { cipherHex: '0123456789abcdef', slots: 1, signers: [], proof: {} });
  await show(EncryptedPage, { parameters: { patient: 'cd', id: 'ab' } });
  expect(textOf()).toMatch(/VOGEL, Erna.*Heart rate162.*encrypted content01234567 89abcdef/);
});

it.each([
  ['Night-time heart rate after 50', '1'],
  ['Sleep after 50', '0'],
])('opens the plot of the study "%s" at measure %s', async (title, chosen) => {
  const trend = { code: '1', unit: '', interval: 'day', points: [{ timeMs: 0, mean: 1, count: 1 }] };
  await show(CohortPlot, {
    title,
    trends: ['Oxygen saturation', 'Heart rate'].map((name) => ({ ...trend, name })),
  });
  expect(field(t('researcher.plot')).value).toBe(chosen);
});

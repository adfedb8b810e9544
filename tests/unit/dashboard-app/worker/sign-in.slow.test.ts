import { afterAll, afterEach, expect, it, vi } from 'vitest';
import { recoveryCodeOf, toBase64Url, toHex, utf8, wrapAccount } from '#crypto';
import { createNativeBackend } from '#crypto/native';
import { ClientError, emptyProfile } from '#client/sdk';
import { Account } from '../../../../client/sdk/people/account/account.ts';
import { deriveAccountSecrets } from '../../../../client/sdk/people/account/unlock.ts';
import { unlockWithRecoveryCode } from '../../../../dashboard/app/worker/account/key-replacement.ts';
import { fetchFromNode } from '../../../../dashboard/app/worker/account/node-status.ts';
import { rememberUnits } from '../../../../dashboard/app/worker/account/own-units.ts';
import { submitRegistration } from '../../../../dashboard/app/worker/account/registration.ts';
import type { WorkerContext } from '../../../../dashboard/app/worker/rpc/context.ts';
import { failureCode, registerAndApprove } from '../../sdk/support/clinic.ts';
import { FakeNetwork } from '../../sdk/support/fake-network.ts';
import { fetchUrl, refusalResponse } from '../../sdk/support/fake-responses.ts';
import { fakeWorkerContext } from './helpers.ts';

const network = new FakeNetwork(await createNativeBackend());
const [home, office] = [network.nodes[0]!.id, network.client(network.administrators[0]![0])];
const { signal } = new AbortController();
const PROFILE = { ...emptyProfile, family: 'Dahl', given: 'Pia', birthDate: '1961-03-09' };

/** A new worker, whose node gives `answer` for a URL if there is one. */
function openWorker(answer: (url: string) => Response | false = () => false): WorkerContext {
  const send: typeof fetch = async (input, init) =>
    answer(fetchUrl(input)) || network.fetchOf(0)(input, init);
  vi.stubGlobal('fetch', send);
  vi.stubGlobal('location', { origin: 'http://node.test' });
  const account = { enter: (signedIn: unknown) => Object.assign(account, { signedIn }) };
  return { account, signal, progress: () => undefined } as unknown as WorkerContext;
}

afterEach(() => void vi.restoreAllMocks());
afterAll(() => void vi.unstubAllGlobals());

it('resumes a failed application only for the same details', async () => {
  const worker = openWorker();
  vi.spyOn(Account.prototype, 'addPassphrase').mockRejectedValue(new Error('cut off'));
  const input = {
    role: 'patient',
    home: toHex(home),
    profile: PROFILE,
    name: 'pia',
    passphrase: 'x',
  } as const;
  for (const change of [{}, { name: 'pia2' }, { profile: { ...PROFILE, given: 'Ole' } }])
    await expect(submitRegistration(worker, { ...input, ...change })).rejects.toThrow('cut off');
  const waiting = await office.people.waiting(home);
  const profiles = await Promise.all(waiting.map((one) => office.profiles.of(one)));
  expect(profiles.map((one) => one?.given)).toEqual(['Pia', 'Ole']);
});

it('registers an auditor, whom an administrator approves', async () => {
  const profile = { ...emptyProfile, family: 'Nilsen', given: 'Ada' };
  const input = { home: toHex(home), profile, name: 'ada', passphrase: 'a long walk by the sea' };
  // The in-memory network stores no passphrases.
  vi.spyOn(Account.prototype, 'addPassphrase').mockRejectedValue(new Error('cut off'));
  await expect(submitRegistration(openWorker(), { ...input, role: 'auditor' })).rejects.toThrow('cut off');
  const auditor = (await office.people.waiting(home)).find(({ role }) => role === 'auditor')!;
  await office.people.approve(auditor.id);
  expect(await office.people.find(auditor.id)).toMatchObject({ role: 'auditor', status: 'active' });
});

it('lets a suspended patient who once replaced her keys sign in with her recovery code', async () => {
  const her = await registerAndApprove(network, 'erna', 'patient', 0, PROFILE);
  const { keys } = await her.rotation.rotate(network.person('new keys'));
  await office.people.suspend(keys.id);
  const code = recoveryCodeOf(keys.root);
  const secrets = await deriveAccountSecrets(
    { chainId: network.chainId, nodeId: home },
    { kind: 'recovery-code', code },
  );
  const box = wrapAccount(secrets, { root: keys.root, person: keys.id });
  // A node gives no blocks to a suspended account.
  const worker = openWorker((url) =>
    url.endsWith('/unlock')
      ? Response.json({ box: toBase64Url(box) })
      : url.includes('/blocks') && refusalResponse(403, 'forbidden'),
  );
  expect(await unlockWithRecoveryCode(worker, { code, person: '' })).toMatchObject({
    kind: 'in',
    obstacle: 'not-active',
  });
});

it('reports an answer that breaks off as an outage, which keeps the saved session', async () => {
  openWorker(() => new Response(new ReadableStream({ pull: (body) => body.error(new TypeError('reset')) })));
  expect(await failureCode(fetchFromNode('/session/wrapping-key', signal))).toBe('unreachable');
});

it('keeps the stored units when a new device chooses one during an outage', async () => {
  const page = fakeWorkerContext(office);
  vi.spyOn(office.account, 'lastView')
    .mockRejectedValueOnce(new ClientError('unreachable'))
    .mockResolvedValue(utf8(JSON.stringify({ keptAtMs: 1, view: { '29463-7': '[lb_av]' } })));
  await rememberUnits(page, { '8310-5': 'Cel' }).catch(() => undefined);
  expect(await rememberUnits(page, {})).toMatchObject({ '29463-7': '[lb_av]' });
});

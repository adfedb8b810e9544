import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { toHex } from '#crypto';
import { newRecoveryCode } from '#client/sdk';
import { IS_LONG } from '../../tier.ts';
import { FakeAccountNode } from '../sdk/support/account-node.ts';
import { openClinic, registerAndApprove, type Clinic } from '../sdk/support/clinic.ts';
import { createNetworkKey } from '../sdk/support/network-key.ts';
import { createTeam } from '../sdk/support/region.ts';
import { phr } from './run-phr.ts';

const cwd = mkdtempSync(join(tmpdir(), 'phr-replace-keys-'));
const PASSPHRASE = 'nine herons by the weir';
let clinic: Clinic;
let node: FakeAccountNode;

beforeAll(async () => {
  clinic = await openClinic();
  node = await FakeAccountNode.open(clinic.network);
  vi.stubGlobal('fetch', node.fetch);
  writeFileSync(join(cwd, 'genesis'), clinic.network.genesisBytes);
  writeFileSync(join(cwd, 'passphrase'), `${PASSPHRASE}\n`);
});
afterAll(async () => {
  vi.unstubAllGlobals();
  await node.served.dashboard.stop();
  rmSync(cwd, { recursive: true });
});

const replace = (words: string) =>
  phr(
    `replace-keys --node ${node.served.origin} --genesis genesis --new-passphrase-file passphrase ${words}`.split(
      ' ',
    ),
    { cwd },
  );
const opens = (file: string) =>
  node.opens({ kind: 'recovery-code', code: readFileSync(join(cwd, file), 'utf8') });

describe('phr replace-keys', () => {
  it('recovers an account with its code, resumes after a lost connection, and lists who has access', async () => {
    const { maria, alice } = clinic;
    await createNetworkKey(clinic.network);
    const team = await createTeam(clinic.network, 'Ward 4', 0, [
      await registerAndApprove(clinic.network, 'lead', 'doctor', 0),
      await registerAndApprove(clinic.network, 'nurse', 'staff', 0),
    ]);
    await maria.carePeriods.open({ patient: maria.keys.id, team });
    writeFileSync(join(cwd, 'letter'), maria.account.recoveryCode());
    const words = '--recovery-code-file letter --new-account maria --code-out';
    expect(await replace(`${words} letter`)).toMatchObject({
      code: 2,
      err: expect.stringContaining('has used'),
    });
    node.intercept = (path, moment) => {
      if (path === '/transactions' && moment === 'after') throw new TypeError('connection lost');
    };
    expect(await replace(`${words} code`)).toMatchObject({ code: 4, out: '' });
    node.intercept = () => undefined;

    const { code, out, err } = await replace(`${words} code`);

    expect([code, err]).toEqual([0, expect.not.stringContaining('Warning')]);
    expect(out).toMatch(new RegExp(`doctor +${toHex(alice.keys.id)}`));
    expect(out).toMatch(new RegExp(`care team +${toHex(team)}\n +patient card +none`));
    expect(statSync(join(cwd, 'code')).mode & 0o777).toBe(0o600);
    expect([await opens('letter'), await opens('code')]).toEqual([false, true]);
    expect(await node.opens({ kind: 'passphrase', name: 'maria', passphrase: PASSPHRASE })).toBe(true);
  });

  it('writes a keystore that later commands can use', async () => {
    const [administrator] = clinic.administrators;
    writeFileSync(join(cwd, 'first'), administrator!.account.recoveryCode());
    expect((await replace('--recovery-code-file first --code-out second --out keystore')).code).toBe(0);
    const { code, out } = await replace(
      '--keystore keystore --passphrase-file passphrase --code-out third --out keystore-2 --json',
    );
    expect([code, JSON.parse(out)]).toMatchObject([
      0,
      { person: toHex(administrator!.keys.id), access: null },
    ]);
    expect([await opens('second'), await opens('third')]).toEqual([false, true]);
  });

  it('refuses a doctor at another member, before it makes a code', async () => {
    writeFileSync(join(cwd, 'guest'), clinic.bob.account.recoveryCode());
    const { code, err } = await replace('--recovery-code-file guest --new-account bob --code-out guest-2');
    expect([code, existsSync(join(cwd, 'guest-2')), await opens('guest')]).toEqual([2, false, true]);
    expect(err).toContain("only at your own institution's node");
    expect(err).not.toContain('may have changed');
  });

  it('warns a patient at another member that her credentials stay at her own node', async () => {
    const visitor = await registerAndApprove(clinic.network, 'visitor', 'patient', 1);
    writeFileSync(join(cwd, 'guest'), visitor.account.recoveryCode());
    expect(
      await replace('--recovery-code-file guest --new-account visitor --code-out guest-2'),
    ).toMatchObject({
      code: 0,
      err: expect.stringContaining("not your own institution's node"),
    });
  });

  it('refuses an unused code that it did not write', async () => {
    writeFileSync(join(cwd, 'found'), newRecoveryCode());
    const { code, err } = await replace('--recovery-code-file code --new-account maria --code-out found');
    expect([code, err]).toEqual([2, expect.stringContaining('did not write')]);
    expect(await opens('code')).toBe(true);
  });

  // The file "third" is left over from the administrator's replacement above.
  it.each([
    ['--recovery-code-file code', 'belongs to another account'],
    ['--recovery-code-file letter', 'belongs to another account'],
    ['--account maria --passphrase-file mistyped', 'incorrect'],
  ])("does not resume somebody else's replacement with %s", async (credential, message) => {
    writeFileSync(join(cwd, 'mistyped'), 'nine herons by the wier');
    const { out, err } = await replace(`${credential} --code-out third --out taken`);
    expect([out, err]).toEqual(['', expect.stringContaining(message)]);
    expect(existsSync(join(cwd, 'taken'))).toBe(false);
  });

  it
    .runIf(IS_LONG)
    .each([
      '--keystore keystore --passphrase-file passphrase --code-out third --out keystore-2',
      '--account maria --passphrase-file former --code-out code',
    ])('resumes its own replacement with %s', async (words) => {
    writeFileSync(join(cwd, 'former'), 'a passphrase that was removed');
    expect(await replace(words)).toMatchObject({ code: 0 });
  });
});

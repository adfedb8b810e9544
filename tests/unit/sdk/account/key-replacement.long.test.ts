import { expect, it, onTestFinished } from 'vitest';
import { toHex } from '#crypto';
import { newRecoveryCode } from '#client/sdk';
import { countReadable, FakeAccountNode, passkey, recoveryCodeUnlock } from '../support/account-node.ts';
import { failureCode, openClinic, wearableReadings } from '../support/clinic.ts';

it('an interrupted replacement of keys never locks the person out and can be resumed, after any write', async () => {
  const { network, maria } = await openClinic();
  const node = await FakeAccountNode.open(network);
  onTestFinished(() => node.served.dashboard.stop());
  const patient = maria.keys.id;
  await maria.records.upload({ patient, records: wearableReadings(1) });
  await maria.emergencies.optIn({ patient });
  let code = maria.account.recoveryCode();
  const resumedWith = new Set<string>();
  for (let writes = 1, isDone = false; !isDone; writes += 1) {
    const old = await node.connect(recoveryCodeUnlock(code));
    await old.account.addPasskey({ ...passkey(code), label: 'Phone' });
    await old.recoveries.deposit({ passphrase: null });
    const recoveryCode = newRecoveryCode(network.backend);
    let [left, lastPath] = [writes, ''];
    node.intercept = (path, moment) => {
      const isWrite =
        ['/wraps/removal', '/transactions'].includes(path) ||
        (lastPath === '/session/challenge' && path === '/wraps');
      if (moment === 'after') lastPath = path;
      if (moment === 'after' && isWrite) left -= 1;
      if (left <= 0) throw new TypeError('connection lost');
    };
    isDone = (await failureCode(old.rotation.replaceKeys({ recoveryCode }))) === 'nothing thrown';
    node.intercept = () => undefined;

    // From here on, only the credentials that the user has on paper or on a phone are used.
    const found = await node.connect(recoveryCodeUnlock(recoveryCode));
    const hasOld = await node.opens(passkey(code));
    const isNew = found.keys.former !== undefined && toHex(found.keys.id) === toHex(patient);
    resumedWith.add(`${hasOld ? 'old' : ''} ${isNew ? 'new' : ''}`.trim());
    if (isNew) await found.rotation.resume();
    else await (await node.connect(passkey(code))).rotation.replaceKeys({ recoveryCode });

    const client = await node.connect(recoveryCodeUnlock(recoveryCode));
    expect(await countReadable(client)).toBe(1);
    expect((await client.account.wraps()).map(({ isStale }) => isStale)).toEqual([false, false]);
    expect(await client.recoveries.isDeposited(patient)).toBe(false);
    expect(await client.recoveries.outdated([{ patient, holder: patient }])).toEqual([false]);
    expect(await node.opens(recoveryCodeUnlock(code))).toBe(false);
    code = recoveryCode;
  }
  expect([...resumedWith]).toEqual(['old', 'old new', 'new']);
});

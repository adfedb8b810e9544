import { beforeAll, describe, expect, it } from 'vitest';
import { decode, encode, toHex } from '#crypto';
import { readCount } from '#consensus/ledger';
import { ClientError, verifyAudit } from '#client/sdk';
import { NOVEMBER, openClinic, type Clinic } from '../support/clinic.ts';
import { byTier } from '../../../tier.ts';

/** `npm run test:long` flips a bit in every byte; `npm run test:slow` only in a sample of the bytes. */
const BYTE_STEP = byTier(7, 1);

describe('an exported audit', () => {
  let clinic: Clinic;
  let file: Uint8Array;
  const verify = (bytes: Uint8Array) =>
    verifyAudit(clinic.network.backend, clinic.network.genesisBytes, bytes);

  beforeAll(async () => {
    clinic = await openClinic();
    const { network, maria, alice, bob } = clinic;
    const terms = {
      patient: maria.keys.id,
      categories: ['vital-signs'],
      months: [NOVEMBER],
      purpose: 'TREAT',
    };
    const expiresAtMs = network.timeMs + 86_400_000;
    const { grant } = await alice.sharing.grant({ ...terms, delegate: bob.keys.id, expiresAtMs });
    await maria.sharing.grant({ ...terms, delegate: alice.keys.id, expiresAtMs });
    await maria.sharing.revoke(grant);
    file = await maria.audit.export(maria.keys.id);
  });

  it('proves every grant, including revoked ones', () => {
    const { grants, lines, height, grantsHeight } = verify(file);
    expect(grants.map(({ revokedHeight }) => revokedHeight !== null)).toEqual([true, false]);
    const created = lines
      .filter(({ kind }) => kind === 'grant.create')
      .map(({ grant }) => grant && toHex(grant));
    expect(grants.map(({ id }) => toHex(id))).toEqual(created);
    expect(grantsHeight).toBeGreaterThanOrEqual(height);
  });

  it('is rejected if one bit is flipped in any byte', () => {
    for (let i = 0; i < file.length; i += BYTE_STEP) {
      const changed = file.slice();
      changed[i]! ^= 1 << (i % 8);
      expect(() => verify(changed), `byte ${i}`).toThrow(ClientError);
    }
  });

  it('cannot omit a grant, swap two, or show another patient’s', async () => {
    const { network, bob } = clinic;
    const parts = decode(file, 1 << 24) as { grants: { ids: Uint8Array[] }[] };
    const [segment] = parts.grants;
    const withGrants = (...grants: object[]): Uint8Array => encode({ ...parts, grants });
    expect(verify(withGrants(segment!)).grants).toHaveLength(2);
    const other = decode(await bob.audit.export(bob.keys.id), 1 << 24) as { grants: object[] };
    expect(readCount((key) => network.state.get(key), 'grants-of', bob.keys.id)).toBe(0);
    for (const wrong of [
      [{ ...segment, ids: segment!.ids.slice(0, 1) }],
      [{ ...segment, ids: segment!.ids.toReversed() }],
      [{ ...segment, ids: [] }],
      [{ ...segment, first: 1 }],
      [segment!, segment!],
      other.grants,
      [],
    ]) {
      expect(() => verify(withGrants(...wrong))).toThrow(ClientError);
    }
  });

  it('lists the act of every line, also beyond those that one segment proves', async () => {
    const { maria } = clinic;
    const patient = maria.keys.id;
    const acts = Array.from({ length: 64 }, (_, i) =>
      i % 2 ? 'record.stop-withholding' : 'record.withhold',
    );
    const body = { patient, records: [new Uint8Array(32)], grant: null };
    for (const act of acts)
      await maria.submit('record.withhold', { ...body, isWithheld: act === 'record.withhold' });
    const { lines } = await maria.audit.whoHasSeen(patient);
    expect(lines.slice(-acts.length).map(({ act }) => act)).toEqual(acts);
  });
});

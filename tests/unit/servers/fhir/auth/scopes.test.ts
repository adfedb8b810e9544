import { readFileSync } from 'node:fs';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import {
  AccessScopes,
  isOutage,
  parseOpenIdSettings,
  parseRegisteredClients,
  toFhirError,
} from '#servers/fhir';
import { ClientError } from '#client/sdk';
import type { ProviderSession } from '#node/api/openid.ts';
import { clientWarnings } from '../../../../../servers/fhir/auth/registered-clients.ts';
import { matchingRules, rightsUnder, throughClient } from '../../../../../servers/fhir/auth/access-rules.ts';
import { approvalPage } from '../../../../../servers/fhir/auth/approval-page.ts';
import { grantedScopes } from '../../../../../servers/fhir/auth/scopes.ts';
import { StaffIdentity } from '../../../../../servers/fhir/auth/staff-identity.ts';
import { fc } from '../../../../seeded.ts';

const scope = fc
  .tuple(
    fc.constantFrom('*', 'Observation', 'Condition'),
    fc.constantFrom('r', 'rs', 'cu', 'read', '*'),
    fc.constantFrom('', '?category=a', '?category=b'),
  )
  .map(([type, letters, constraint]) => `user/${type}.${letters}${constraint}`);
const scopes = fc
  .array(fc.oneof({ arbitrary: scope, weight: 5 }, fc.string()), { maxLength: 4 })
  .map((all) => all.join(' '));

/** Everything that these scopes allow, among a few resources. */
const allowedBy = (text: string): string[] =>
  ['Observation', 'Condition'].flatMap((resourceType) =>
    ['a', 'b'].flatMap((code) =>
      (['r', 's', 'u'] as const)
        .filter((letter) =>
          new AccessScopes(text).allows(resourceType, letter, {
            resourceType,
            category: [{ coding: [{ code }] }],
          }),
        )
        .map((letter) => `${resourceType} ${code} ${letter}`),
    ),
  );

describe('granting scopes', () => {
  it('grants only scopes that are both requested and allowed, including every such read scope', async () => {
    await fc.assert(
      fc.property(scopes, scopes, (asked, most) => {
        const granted = allowedBy(grantedScopes(asked, ['user'], most).join(' '));
        const both = allowedBy(asked).filter((one) => allowedBy(most).includes(one));
        expect(granted).toEqual(both.filter((one) => !one.endsWith('u') || granted.includes(one)));
      }),
    );
  });

  it("never combines one rule's scopes with another rule's teams", async () => {
    await fc.assert(
      fc.property(fc.array(scope, { minLength: 1, maxLength: 3 }), scopes, (limits, asked) => {
        const rules = limits.map((limit, i) => ({ scope: limit, teams: [`${i}`], pages: [] }));
        const rights = rightsUnder(rules, asked.split(' '));
        expect(rights.teams?.length).toBeGreaterThan(0);
        for (const team of rights.teams ?? [])
          expect(allowedBy(limits[Number(team)]!)).toEqual(
            expect.arrayContaining(allowedBy(rights.scopes.join(' '))),
          );
      }),
    );
  });

  it.each([
    'Nothing.rs',
    'HumanName.rs',
    'Patient.rs?category=a',
    '*.rs?category=a',
    'Observation.rs?code=a',
    'Observation.rs?category=a&code=b',
    'Observation.rs?category=',
    'Observation.cu?category=a',
  ])('does not grant user/%s', (text) => expect(grantedScopes(`user/${text}`, ['user'])).toEqual([]));
});

it.each([
  ['rate-limited', 503],
  ['mempool-full', 503],
  ['not-enough-holders', 503],
  ['block-unavailable', 503],
  ['storage-full', 500],
  ['forbidden', 500],
])("reports the node's refusal %s as %i", (code, status) => {
  const api = { code, message: '' } as NonNullable<ClientError['api']>;
  const error = new ClientError('refused', {}, { api });
  expect(isOutage(error)).toBe(status === 503 && code !== 'block-unavailable');
  expect(toFhirError(error)).toMatchObject({
    status,
    message: expect.stringContaining(`(${code})`),
  });
});

it.each(['It runs on this device (org.example.app:)', 'know who you are'])(
  'the approval page says "%s"',
  (text) => {
    const init = { appName: 'App', cancelUrl: 'org.example.app:/done', scopes: ['fhirUser'], fields: '' };
    expect(approvalPage(init).text?.content).toContain(text);
  },
);

it.each([
  ['lab', 'urn:a|lab', 'urn:a|lab'],
  ['urn:a|lab', 'lab', 'urn:a|lab'],
  ['urn:a|lab', 'urn:b|lab', undefined],
])('narrows the category %s within %s to %s', (asked, most, granted) => {
  const prefix = 'user/Observation.rs?category=';
  expect(grantedScopes(prefix + asked, ['user'], prefix + most)[0]).toBe(granted && prefix + granted);
});

it.each([
  ['system/Flag.r', ['user'], undefined],
  ['user/Flag.r', ['patient', 'user'], 'patient/*.r'],
])('does not grant %s at the levels %j within %s', (asked, levels, most) => {
  expect(grantedScopes(asked, levels, most)).toEqual([]);
  expect(grantedScopes(asked, ['system', 'user'], asked)).toEqual([asked]);
});

it('applies a rule only to its own subject or group', () => {
  const access = [{ subject: 'ana' }, { subject: 'bo' }, { group: 'ward' }, { group: 'desk' }];
  const rules = matchingRules({ access, groups_claim: 'groups' }, 'ana', { groups: ['ward', 'bo'] });
  expect(rules).toEqual([{ subject: 'ana' }, { group: 'ward' }]);
});

it.each([
  [['a', 'b'], ['b', 'c'], ['b']],
  [['a'], undefined, ['a']],
  ['all', ['c'], ['c']],
  ['all', undefined, undefined],
])('an app for the teams %j and a user of the teams %j reach %j', (own, teams, both) => {
  expect(throughClient({ client_id: 'app', teams: own }, { scopes: [], teams }).teams).toEqual(both);
});

it('gives a caller nothing of another kind of caller with the same id', () => {
  const system = new AccessScopes('', undefined, { kind: 'system', id: '1' });
  const others = ['system 1', 'system 2', 'app 1', 'owner 1'].map((one) => one.split(' '));
  expect(others.map(([kind, id]) => system.owns({ kind, id }))).toEqual([true, false, false, false]);
});

it("applies a category in the server's own limit, and keeps that limit for writes", () => {
  const access = AccessScopes.whole.within(
    new AccessScopes('system/Observation.rs?category=a system/Flag.c'),
  );
  const hides = (code: string) =>
    access.hidesCategoryOf({ resourceType: 'Observation', category: [{ coding: [{ code }] }] });
  expect([access.hasCategories, hides('a'), hides('b')]).toEqual([true, false, true]);
  const writing = access.withoutCategories();
  expect([writing.allows('Flag', 'c'), writing.allows('Observation', 'r')]).toEqual([true, false]);
});

it('does not blame the token for a limit of the server', () => {
  const access = AccessScopes.whole.within(new AccessScopes('system/*.c'));
  expect(() => access.require('Patient', 'r')).toThrow('this server does not allow Patient.r');
});

it('names no member if a whole file has the wrong shape', () => {
  expect(() => parseRegisteredClients({})).toThrow(/^\w/);
});

it('warns of a repeated client, and of a scope that grants nothing', () => {
  const client = { client_id: 'lab', scope: 'openid launch/encounter system/*.rs' };
  expect(clientWarnings([client])).toEqual([]);
  expect(clientWarnings([client, { ...client, scope: 'system/Observations.rs' }])).toHaveLength(2);
});

describe('the settings', () => {
  const example = (name: string): object =>
    JSON.parse(
      readFileSync(new URL(`../../../../../examples/${name}.json`, import.meta.url), 'utf8'),
    ) as object;

  it('ends background work only after the provider has failed to confirm its user', async () => {
    onTestFinished(() => void vi.useRealTimers());
    const session = { subject: 'ana', claims: {}, recheck: () => Promise.reject(new Error('down')) };
    const settings = parseOpenIdSettings(example('fhir-openid'));
    const identity = new StaffIdentity(
      { settings, clientSecret: '', onEvent: () => undefined },
      session as unknown as ProviderSession,
    );
    vi.setSystemTime(Date.now() + 300_000);
    expect(identity.poll()).toBe(true);
    await expect(identity.confirm()).rejects.toThrow('not answering');
    expect(identity.poll()).toBe(false);
  });

  it('does not blame the provider for an outage of the node', async () => {
    onTestFinished(() => void vi.useRealTimers());
    const session = { subject: 'ana', claims: {}, recheck: () => Promise.resolve() };
    const settings = parseOpenIdSettings(example('fhir-openid'));
    const onEvent = vi.fn<() => void>();
    const identity = new StaffIdentity(
      {
        settings,
        clientSecret: '',
        onEvent,
        isReceptionist: () => Promise.reject(new ClientError('unreachable')),
      },
      session as unknown as ProviderSession,
    );
    vi.setSystemTime(Date.now() + 300_000);
    await expect(identity.confirm()).rejects.toThrow('cannot reach the network');
    expect(onEvent).toHaveBeenCalledWith({ event: 'node-failure', reason: 'unreachable' });
  });

  it('accepts the example settings', () => {
    expect(parseOpenIdSettings(example('fhir-openid')).recheck_seconds).toBe(60);
    expect(parseRegisteredClients(example('fhir-clients')).at(-1)?.permissions).toEqual(['launch']);
  });

  it.each([
    [{ issuer: 'http://id.example' }, 'issuer'],
    [{ access: [] }, 'access'],
    [{ access: [{ teams: 'all' }] }, 'group or subject'],
    [{ access: [{ group: 'ward' }] }, 'access.0.teams'],
    [{ access: [{ group: 'ward', teams: ['Ward 3'] }] }, 'access.0.teams'],
    [{ access: [{ group: 'ward', teams: 'all', scope: 'system/*.rs' }] }, 'access.0.scope'],
  ])('rejects %j', (change, message) => {
    expect(() => parseOpenIdSettings({ ...example('fhir-openid'), ...change })).toThrow(message);
  });
});

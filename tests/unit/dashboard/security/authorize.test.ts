import { describe, expect, it } from 'vitest';
import { KINDS } from '#consensus/ledger';
import { ROUTES } from '#client/sdk';
import type { LedgerAccount } from '#node/services';
import {
  authorize,
  isApprovedStaff,
  type ApiAccessLevel,
  type RequestedAction,
  type Requester,
} from '../../../../dashboard/security/authorize.ts';
import { idOf } from '../fake-services.ts';

const STATES: LedgerAccount['state'][] = ['pending', 'active', 'refused', 'suspended', 'revoked'];
const ACCESSES: ApiAccessLevel[] = ['public', 'register-or-session', 'any-session', 'session', 'active'];

const stranger: Requester = { kind: 'stranger' };
const accountIn = (state: LedgerAccount['state']): Requester => ({
  kind: 'account',
  account: {
    id: idOf('maria'),
    kind: 'person',
    role: 'patient',
    state,
    home: idOf('home'),
    signPublicKey: idOf('key'),
  },
});

describe('authorize', () => {
  it('knows every access level that a route requires', () => {
    expect([...new Set(ROUTES.map(({ access }) => access))].toSorted()).toEqual(ACCESSES.toSorted());
  });

  it('denies an unknown access level to everybody', () => {
    const unknown = 'administrator' as ApiAccessLevel;
    for (const actor of [stranger, ...STATES.map(accountIn)]) {
      expect(authorize(actor, { access: unknown }).allowed).toBe(false);
    }
  });

  it('gives refused and revoked accounts no more access than unauthenticated callers', () => {
    const transactions = [undefined, { sender: idOf('maria'), kind: 'record.anchor' }];
    for (const state of ['refused', 'revoked'] as const) {
      for (const access of ACCESSES) {
        for (const transaction of transactions) {
          const action: RequestedAction = transaction === undefined ? { access } : { access, transaction };
          expect(authorize(accountIn(state), action).allowed).toBe(authorize(stranger, action).allowed);
        }
      }
    }
  });

  it('lets a suspended account only read the ledger, raise objections and ask to move', () => {
    const suspended = accountIn('suspended');
    const maySend = (kind: string, sender = 'maria'): boolean =>
      authorize(suspended, { access: 'register-or-session', transaction: { sender: idOf(sender), kind } })
        .allowed;
    for (const [kind, { objection = false }] of Object.entries(KINDS))
      expect(maySend(kind), kind).toBe(objection || kind === 'person.move');
    expect(maySend('recovery.veto', 'bob')).toBe(false);
    const open = ROUTES.filter(
      ({ access }) => access !== 'public' && authorize(suspended, { access }).allowed,
    );
    expect(open.map(({ method, path }) => `${method} ${path}`)).toEqual([
      'DELETE /session',
      'GET /session/wrapping-key',
      'POST /state',
      'POST /watch',
      'GET /ledger/:height',
    ]);
  });

  it('authorises a transaction by its kind and signer, and never without inspecting it', () => {
    const access = 'register-or-session';
    const own = { sender: idOf('maria'), kind: 'record.anchor' };
    const other = { sender: idOf('bob'), kind: 'record.anchor' };
    const registration = { sender: idOf('bob'), kind: 'person.register' };
    expect(authorize(accountIn('active'), { access }).allowed).toBe(false);
    expect(authorize(stranger, { access }).allowed).toBe(false);
    expect(authorize(accountIn('active'), { access, transaction: own })).toEqual({
      allowed: true,
      by: 'own transaction',
    });
    expect(authorize(accountIn('active'), { access, transaction: other }).allowed).toBe(false);
    expect(authorize(accountIn('active'), { access, transaction: registration }).allowed).toBe(false);
    expect(authorize(stranger, { access, transaction: registration })).toEqual({
      allowed: true,
      by: 'registration',
    });
    expect(authorize(stranger, { access, transaction: own })).toMatchObject({ code: 'unauthorized' });
  });
});

it.each([
  ['doctor', 'active', true],
  ['doctor', 'suspended', true],
  ['doctor', 'pending', false],
  ['patient', 'active', false],
])('counts a %s who is %s as approved staff, whom the log may name: %s', (role, state, expected) => {
  expect(isApprovedStaff({ role, state })).toBe(expected);
});

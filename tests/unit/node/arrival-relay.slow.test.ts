import { expect, it } from 'vitest';
import { toHex } from '#crypto';
import { readTeam, STATE } from '#consensus/ledger';
import { ARRIVAL_NOTE_BYTES_MAX } from '#node/api';
import { ArrivalRelay } from '../../../node/services/arrival-relay.ts';
import { jobs } from '../ledger/care-teams.ts';
import { idOf, manyIds, sceneOf } from '../ledger/refusals/scene.ts';

/** The practice, whose receptionist is the clerk. */
function openDesk() {
  const s = sceneOf();
  const { chain, teams } = s;
  s.ok('gp', 'team.assign', jobs(chain, teams.practice, { clerk: 'receptionist' }));
  const relay = new ArrivalRelay(chain.get, () => chain.timeMs);
  const post = (by, kind, { bytes = 1, team = teams.practice } = {}): string => {
    try {
      relay.post(idOf(by), kind, { team: toHex(team), keyNumber: 1, box: new Uint8Array(bytes) });
      return 'ok';
    } catch (error) {
      return error.code;
    }
  };
  return { chain, relay, post, team: teams.practice };
}

it.each([
  ['a member', 'list', 'ok', 'gp', ARRIVAL_NOTE_BYTES_MAX.list],
  ['a receptionist', 'confirmation', 'ok', 'clerk', 1],
  ['a receptionist', 'list', 'forbidden', 'clerk', 1],
  ['another team’s doctor', 'confirmation', 'forbidden', 'consultant', 1],
  ['a member', 'list', 'malformed', 'gp', ARRIVAL_NOTE_BYTES_MAX.list + 1],
] as const)('%s posts a %s: %s', (_who, kind, outcome, by, bytes) => {
  const { relay, post, team } = openDesk();
  expect(post(by, kind, { bytes })).toBe(outcome);
  const read = (reader) => relay.read(idOf(reader), kind, [toHex(team)]).length;
  expect([read('clerk'), read('consultant')]).toEqual([outcome === 'ok' ? 1 : 0, 0]);
});

it('keeps at most 256 lists, which their writers can still replace', () => {
  const { chain, post, team } = openDesk();
  const teams = manyIds(257);
  for (const id of teams) chain.patch(STATE.team, [id], { ...readTeam(chain.get, team), id });
  const outcomes = [...teams, teams[0]].map((one) => post('gp', 'list', { team: one }));
  expect(outcomes.slice(255)).toEqual(['ok', 'unavailable', 'ok']);
});

/** The starting point for the tables of refusals. Each row breaks one condition of an otherwise valid transaction. */
import { expect, test } from 'vitest';
import { OBJECTION_WINDOW_MS, RULES_KNOWN } from '#consensus/ledger';
import { addRegion, Story } from '../care-stories.ts';
import { addTeam } from '../care-teams.ts';
import { addStandardActors, Consortium, genesisOf, id32, person } from '../consortium.ts';

/** A patient with a card, whose home team is the practice. */
export const ENROLLED = 'patient with a card';
/** A patient with an account and keys, whose doctor in charge is the GP. */
export const REGISTERED = 'patient with an account';

export const idOf = (name) => person(name).id;
export const manyIds = (length) => Array.from({ length }, (_, i) => id32(`filler ${i}`));

/** Declares a test for each row of `[case, outcome, play]`. `play` gets a new scene, and returns the ledger's answer. */
export function testOutcomes(rows, patient = ENROLLED): void {
  test.each(rows)('%s: %s', (_case, outcome, play) => {
    expect(play(sceneOf(patient))).toBe(outcome);
  });
}

const regions = new Map();

export function sceneOf(patient = ENROLLED, rules = RULES_KNOWN): Scene {
  if (!regions.has(rules)) regions.set(rules, createRegion(rules));
  const { chain, teams } = regions.get(rules);
  return new Scene(chain.fork(), teams, patient);
}

function createRegion(rules) {
  const chain = addStandardActors(new Consortium(genesisOf('test', rules)));
  const teams = addRegion(chain);
  teams.pharmacy = addTeam(chain, 'pharmacy', 'west', ['pharmacist', 'dispenser'], { scope: 'summary' });
  chain.admit('clerk', 'staff', 'north');
  new Story(chain, teams, ENROLLED).enrol();
  new Story(chain, teams, REGISTERED).register();
  return { chain, teams };
}

class Scene extends Story {
  /** Sends a transaction about this patient. */
  send(sender, kind, body): string {
    return this.chain.send(sender, kind, { patient: this.patient, ...body });
  }

  other(name): Scene {
    return new Scene(this.chain, this.teams, name);
  }

  suspend(name): void {
    this.ok('north-admin-1', 'person.suspend', { person: idOf(name), reason: null });
  }

  /** Makes the father her guardian, without keys. */
  appointFather(): void {
    const pair = { patient: this.patient, guardian: idOf('father') };
    this.ok('north-admin-1', 'guardianship.create', { ...pair, untilMs: this.inDays(100), reason: null });
    this.ok('north-admin-2', 'guardianship.confirm', pair);
    this.chain.timeMs += OBJECTION_WINDOW_MS;
  }

  /** Opens an emergency for a doctor in the east. */
  openEmergency(doctor): void {
    const emergency = this.ok(doctor, 'emergency.request', this.chain.emergency(this.name));
    this.ok('east-admin-1', 'emergency.countersign', { emergency });
  }
}

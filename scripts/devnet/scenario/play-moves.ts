import { clinicProfile } from './clinic-people.ts';
import type { ScenarioContext } from './play-clinic.ts';

/** One after the other. */
export async function playMoves({ cast, plan, tell, signal }: ScenarioContext): Promise<void> {
  for (const { patient, to } of plan.moves) {
    const person = plan.people.find(({ account }) => account === patient);
    if (person === undefined) continue;
    const profile = { ...clinicProfile(person), number: '', message: 'I live nearer to you now.' };
    await cast.client(patient).people.move({ home: cast.nodeId(to), profile }, { signal });
  }
  tell(`${plan.moves.length} patients ask another institution to be their home`);
}

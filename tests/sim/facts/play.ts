/** Plays a story, then lets every reader look at every place. */
import type { InstalledRelease } from '../../support/released-programs.ts';
import { ROUTES } from './entrances.ts';
import { exceptionFor } from './exceptions.ts';
import { FAULTS, judge, type Verdict } from './judge.ts';
import { Model } from './model.ts';
import { isOutsider, PATIENTS } from './people.ts';
import { PLACES, type Place, type PlaceName } from './places.ts';
import { send } from './routes.ts';
import type { Row } from './rows.ts';
import { Scene, type Reader } from './scene.ts';
import { fhirServer } from './servers.ts';
import type { Step, Story } from './story.ts';
import { isListed } from './topics.ts';
import { DAY_MS } from './wording.ts';

export interface Finding extends Verdict {
  /** `route` if it went wrong on the way in. */
  readonly place: PlaceName | 'route';
  readonly reader?: Reader;
  readonly detail?: string;
}

export interface Outcome {
  readonly story: Story;
  readonly findings: readonly Finding[];
  /** How often each exception was needed. `refusal` counts the doubtful spellings that a route refused. */
  readonly excused: ReadonlyMap<string, number>;
}

export interface PlayOptions {
  /** Writes and reads with this installed SDK, and looks only at the places that it has. */
  readonly release?: InstalledRelease | undefined;
  /** Looks only there. */
  readonly only?: Pick<Finding, 'place' | 'reader'>;
  readonly onStep?: (step: Step, sent: unknown, delivery: string) => void;
  readonly onRows?: (place: PlaceName, reader: Reader, rows: readonly Row[]) => void;
}

/** Longer than the five minutes within which vital signs form a set. */
const STEP_MS = 7 * 60_000;

export const describeFinding = ({ place, reader, fact, fault, row, detail }: Finding): string =>
  `${place}${reader ? ` (${reader})` : ''}: ${fact.name}: ${FAULTS[fault]}${row ? `: ${JSON.stringify(row)}` : ''}${detail ? `: ${detail}` : ''}`;

export async function play(
  story: Story,
  { only, release, onStep, onRows }: PlayOptions = {},
): Promise<Outcome> {
  await using scene = await Scene.open(PATIENTS[story.patient], release);
  const model = new Model(scene.person, () => scene.world.now);
  const findings: Finding[] = [];
  const excused = new Map<string, number>();
  const excuse = (name: string) => excused.set(name, (excused.get(name) ?? 0) + 1);
  function note(finding: Finding, truth = model): void {
    const name = exceptionFor(finding, truth);
    if (name) excuse(name);
    else findings.push(finding);
  }

  async function look(names: readonly PlaceName[], readers?: readonly Reader[]): Promise<void> {
    for (const name of names) {
      const place: Place = PLACES[name];
      for (const reader of readers ?? place.readers) {
        if ((only && (only.place !== name || only.reader !== reader)) || (release && !place.isInSdk))
          continue;
        const truth = reader === 'colleague' && !place.isOutsideShare ? model.share : model;
        try {
          const rows = await place.read(scene.session(reader), scene, truth);
          onRows?.(name, reader, rows);
          for (const verdict of judge(place, rows, truth)) note({ ...verdict, place: name, reader }, truth);
        } catch (error) {
          const [fact] = model.facts.values();
          note({
            place: name,
            reader,
            fault: 'crash',
            fact: fact!,
            wording: fact!.sent[0]!.wording,
            detail: String((error as Error).stack),
          });
        }
      }
    }
  }

  // The server stores her number and her sex.
  await scene.once(fhirServer);
  for (const [i, step] of story.steps.entries()) {
    // The doctor's pages then have something to remember, which must not outlive its reason.
    if (i > 0 && i === Math.floor(story.steps.length / 2)) {
      await look(['worklist', 'key-information', 'latest', 'last-note', 'waiting-messages'], ['doctor']);
      await look(['ward-list']);
    }
    scene.world.wait(STEP_MS / DAY_MS);
    const spelled = model.spell(step);
    if (!spelled) continue;
    const { wording, draft } = spelled;
    const fact = model.facts.get(step.fact)!;
    const delivery = await send(step.route, {
      scene,
      event: step.event,
      wording,
      draft,
      stored: fact.now,
    }).catch((error: Error) => `crashed: ${error.stack}`);
    onStep?.(step, draft, delivery);
    const common = {
      place: 'route',
      fact,
      wording,
      detail: `${step.event} by ${step.route}: ${delivery}`,
    } as const;
    if (delivery === 'stored') {
      model.accept(step, wording);
      // Any later entry would rewrite her emergency summary, and hide that this change has not.
      const isChange = step.event !== 'new' && ROUTES[step.route].source === 'chart' && isListed(fact.topic);
      if (isChange && story.patient === 'helen') await look(['emergency']);
    } else if (delivery.startsWith('crashed')) note({ ...common, fault: 'crash' });
    else if (
      delivery === 'requested' ||
      isOutsider(wording.subject) ||
      step.event === 'resend' ||
      step.event === 'stale'
    )
      continue;
    else if (delivery === 'parked') note({ ...common, fault: 'lost' });
    else if (wording.doubts.size === 0) note({ ...common, fault: 'refused' });
    else excuse('refusal');
  }

  scene.world.wait(STEP_MS / DAY_MS);
  if (!only || only.reader === 'colleague') await scene.shareLateEntries();
  await look(Object.keys(PLACES) as PlaceName[]);
  return { story, findings, excused };
}

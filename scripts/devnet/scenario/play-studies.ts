import { DAY_MS } from '#base';
import { STUDIES, type PlannedInvitation } from './clinic-plan.ts';
import type { ScenarioContext } from './play-clinic.ts';

const STUDY_DAYS = 180;

/** Sends the studies' invitations, and gives the planned answers. */
export async function playStudies(context: ScenarioContext): Promise<void> {
  const { invitations } = context.plan;
  await Promise.all(
    [...Map.groupBy(invitations, ({ patient }) => patient).values()].map(async (hers) => {
      for (const invitation of hers) await playInvitation(context, invitation);
    }),
  );
}

async function playInvitation(
  { cast, plan, signal }: ScenarioContext,
  planned: PlannedInvitation,
): Promise<void> {
  const { to = planned.patient, answer, opens = 0 } = planned;
  const { manager, ...terms } = STUDIES[planned.study];
  const [patient, researcher, answerer] = [cast.id(planned.patient), cast.client(manager), cast.client(to)];
  const study = { ...terms, endsAtMs: plan.endMs + STUDY_DAYS * DAY_MS };
  const { request, height } = await researcher.studies.invite(
    { patient, to: cast.id(to), study },
    { signal },
  );
  await cast.waitForHeight(to, height, signal);
  if (answer === 'no') await answerer.studies.decline(request, { signal });
  if (answer !== 'yes') return;
  const accepted = await answerer.studies.accept(request, { signal, basis: 'written' });
  await cast.waitForHeight(manager, accepted.height, signal);
  const grant = (await researcher.studies.invitation(request, { signal }))?.request.grant;
  if (!grant || opens === 0) return;
  const { hits } = await researcher.sharing.search({ grant, keywords: '*', limit: opens }, { signal });
  await researcher.sharing.openShared({ grant, hits: hits.slice(0, opens) }, { signal });
}

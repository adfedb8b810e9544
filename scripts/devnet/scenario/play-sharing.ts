import { toHex, utf8 } from '#crypto';
import { ClientError } from '#client/sdk';
import { DAY_MS } from '../durations.ts';
import { bankAccess, convert } from '../actor/proxy-requests.ts';
import type { ScenarioContext } from './play-clinic.ts';
import { listedPatient } from './clinic-people.ts';
import type { PlannedGrant } from './clinic-plan.ts';

/** Grants under conditions, answers to requests among them; delegates open some of it, and one grant is taken back. */
export async function playGrants(context: ScenarioContext): Promise<void> {
  const { plan, report } = context;
  const opened = await Promise.all(plan.grants.map((grant) => playGrant(context, grant)));
  const accesses = opened.reduce((sum, count) => sum + count, 0);
  const revoked = plan.grants.filter((grant) => grant.revoked).length;
  report(
    `${plan.grants.length} grants under conditions, ${revoked} taken back; delegates have opened ${accesses} records`,
  );
}

async function playGrant(context: ScenarioContext, planned: PlannedGrant): Promise<number> {
  const { cast, plan, signal } = context;
  const [patient, delegate] = [cast.id(planned.patient), cast.id(planned.delegate)];
  const issuer = cast.client(planned.issuer);
  let answering = {};
  if (planned.message !== null) {
    const asked = { patient, to: cast.id(planned.issuer), message: planned.message };
    const { request, height } = await cast.client(planned.delegate).sharing.requestAccess(asked, { signal });
    await cast.waitForHeight(planned.issuer, height, signal);
    answering = { request };
  }
  const { categories, months, include, purpose, days, opens } = planned;
  // Counted from the day of the plan, so that two people who look see the same date.
  const expiresAtMs = plan.endMs + days * DAY_MS;
  const terms = { delegate, categories, months, ...include, purpose, expiresAtMs, ...answering };
  const { grant, height } = await issuer.chart({ patient }).share(terms, { signal });
  await cast.waitForHeight(planned.delegate, height, signal);
  if (opens > 0) {
    const reader = cast.client(planned.delegate);
    const { hits } = await reader.sharing.search({ grant, keywords: '*', limit: opens }, { signal });
    await reader.sharing.openShared({ grant, hits: hits.slice(0, opens) }, { signal });
  }
  if (planned.revoked) await tryTooLate(context, planned, grant);
  return opens;
}

/**
 * Takes a grant back while the delegate has asked and not yet been answered: from that block on every proxy refuses, and
 * tells the auditor so.
 */
async function tryTooLate(
  { cast, signal }: ScenarioContext,
  planned: PlannedGrant,
  grant: Uint8Array,
): Promise<void> {
  const delegate = cast.session(planned.delegate);
  const { hits } = await delegate.client().sharing.search({ grant, keywords: '*' });
  const asked = await bankAccess(delegate.client(), grant, hits.slice(0, 1));
  await cast.waitForHeight(planned.issuer, asked.height, signal);
  const { height } = await cast.client(planned.issuer).sharing.revoke(grant, { signal });
  await cast.waitForHeight(planned.delegate, height, signal);
  await convert(delegate, asked.access).catch((error: unknown) => {
    // That too few proxies answered is what is to be seen.
    if (!(error instanceof ClientError)) throw error;
  });
}

/** Requests that wait, and one that was refused. */
export async function playRequests(context: ScenarioContext): Promise<void> {
  const { cast, plan, report, signal } = context;
  // One after the other for each asker: she has one open request a patient.
  const byAsker = Map.groupBy(plan.requests, ({ from }) => from);
  await Promise.all(
    [...byAsker].map(async ([from, requests]) => {
      for (const { patient, to, message, refusal } of requests) {
        const asked = { patient: cast.id(patient), to: cast.id(to), message };
        const { request, height } = await cast.client(from).sharing.requestAccess(asked, { signal });
        if (refusal === null) continue;
        await cast.waitForHeight(to, height, signal);
        const asker = cast.client(to);
        const found = (await asker.sharing.requests({ signal })).find(
          ({ id }) => id.join() === request.join(),
        );
        if (found !== undefined) await asker.sharing.refuseRequest(found, refusal, { signal });
      }
    }),
  );
  await noteNames(context);
  const waiting = plan.requests.filter(({ refusal }) => refusal === null).length;
  report(`${waiting} access requests wait, ${plan.requests.length - waiting} refused`);
}

/** A request does not say whom it is about: as the page does, a doctor keeps the names, sealed to herself. */
async function noteNames({ cast, plan, signal }: ScenarioContext): Promise<void> {
  const doctors = plan.people.filter(({ role }) => role === 'doctor');
  await Promise.all(
    doctors.map(async ({ account }) => {
      const asked = plan.requests.filter(({ from }) => from === account);
      if (asked.length === 0) return;
      const view = asked.map(({ patient }) => [toHex(cast.id(patient)), listedPatient(patient)]);
      const kept = utf8(JSON.stringify({ view, keptAtMs: Date.now() }));
      await cast.client(account).account.keepView('asked 1', kept, { signal });
    }),
  );
}

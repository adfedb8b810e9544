import { beforeAll, describe, expect, it } from 'vitest';
import {
  healthWhenDisconnected,
  institutionStatus,
  isVoting,
  networkHealth,
  phaseText,
  shortHash,
} from '../../../../dashboard/app/pages/network/health.ts';
import { clockText, relativeTimeText, timeText } from '../../../../dashboard/app/i18n/format.ts';
import { loadDeferredTexts } from '../../../../dashboard/app/i18n/translate.ts';
import { FakeServices } from '../../dashboard/fake-services.ts';

beforeAll(loadDeferredTexts);

const services = new FakeServices();

describe('the network health text', () => {
  it.each([
    [['members'], /^This is a pilot\. [^.]+\.$/],
    [['shares'], /^This network began as a pilot, and still needs all its institutions\.$/],
    [[], /will keep working.*may still need the founding institutions/],
  ])('promises a pilot no margin until it has grown: %j', (pending, detail) => {
    expect(networkHealth(services.statusWith(4, { pilot: { pending } })).detail).toMatch(detail);
  });

  it.each([
    [
      4,
      '4 of 4 institutions voting: working',
      'The network will keep working if one institution stops voting.',
    ],
    [
      3,
      '3 of 4 institutions voting: working',
      'If one more institution stops voting, the network will stop until it’s back.',
    ],
    [
      2,
      '2 of 4 institutions voting: stopped',
      'Changes can’t be saved until one more institution is connected and voting.',
    ],
    [
      1,
      '1 of 4 institutions voting: stopped',
      'Changes can’t be saved until two more institutions are connected and voting.',
    ],
  ])('describes a network with %i of 4 members', (reachable, headline, detail) => {
    expect(networkHealth(services.statusWith(reachable))).toMatchObject({ headline, detail });
  });

  it('counts the members that vote, not those that are only connected', () => {
    expect(networkHealth(services.statusWith(4, { voting: 1, condition: 'stopped' }))).toMatchObject({
      headline: '1 of 4 institutions voting: stopped',
      detail: expect.stringContaining('two more institutions'),
    });
    expect(networkHealth(services.statusWith(4, { voting: 3 })).detail).toContain('the network will stop');
    const member = { id: '', name: '', self: false, connected: true, height: 10 };
    expect(isVoting(member)).toBe(true);
    expect(isVoting({ ...member, silence: 'lost-votes' })).toBe(false);
    expect(isVoting({ ...member, connected: false })).toBe(false);
  });

  it('does not report a missing member when a quorum votes but no blocks arrive', () => {
    const { detail } = networkHealth(services.statusWith(4, { voting: 4, condition: 'stopped' }));
    expect(detail).toContain('The network can’t confirm changes');
    expect(detail).not.toMatch(/more institution|lost/);
  });

  it('shows the height of a node that is catching up', () => {
    const syncing = networkHealth(services.statusWith(4, { condition: 'syncing', height: 12 }));
    expect(syncing).toMatchObject({ tone: 'syncing', headline: 'This node is catching up' });
    expect(syncing.detail).toContain('block 12');
    expect(networkHealth(services.statusWith(4, { condition: 'syncing', height: 0 })).detail).toContain(
      'no blocks yet',
    );
  });

  it("shows a new member's progress in downloading the ledger", () => {
    const detailOf = (part: 'state' | 'blocks'): string =>
      networkHealth(services.statusWith(4, { condition: 'syncing', joining: { part, done: 3, all: 8 } }))
        .detail;
    expect(detailOf('state')).toContain('37% complete');
    expect(detailOf('blocks')).toContain('already voting');
  });

  it('shows a fork as an alarm, however many institutions are reachable', () => {
    const fork = { height: 77, evidence: 'AA' };
    const alarm = networkHealth(services.statusWith(4, { fork }));
    expect(alarm).toMatchObject({
      tone: 'stopped',
      headline: 'Alert: two different versions of block 77 were certified',
    });
    expect(alarm.detail).toContain('Don’t rely on this network');
    expect(networkHealth(services.statusWith(4)).headline).not.toContain('Alert');
  });

  it('makes no claims about the network when the node does not respond', () => {
    expect(healthWhenDisconnected(services.statusWith(4))).toMatchObject({
      tone: 'waiting',
      headline: 'This node isn’t responding',
    });
    expect(healthWhenDisconnected(services.statusWith(4)).detail).toContain(
      '4 of 4 institutions voting: working',
    );
    expect(healthWhenDisconnected(undefined).detail).not.toContain('working');
  });

  it('shows the status of an institution', () => {
    const one = { id: '', name: '', self: false, connected: true, height: 10 };
    expect(institutionStatus({ ...one, self: true, height: null }, 12)).toBe('at block 12');
    expect(institutionStatus(one, 10)).toBe('at block 10');
    expect(institutionStatus(one, 12)).toBe('at block 10, 2 behind');
    expect(institutionStatus({ ...one, height: 13 }, 12)).toBe('at block 13');
    expect(institutionStatus({ ...one, connected: false }, 12)).toBe('last seen at block 10');
    expect(institutionStatus({ ...one, connected: false, height: null }, 12)).toBe('not seen yet');
    expect(institutionStatus({ ...one, height: null }, 12)).toBe('connected, no status received yet');
  });
});

describe('times and numbers', () => {
  it('formats a time with the month name, a 24-hour clock and the time zone', () => {
    const timeMs = Date.UTC(2026, 8, 3, 23, 5, 7);
    expect(timeText(timeMs, 'UTC')).toBe('03-Sep-2026 23:05:07 UTC');
    expect(timeText(timeMs, 'Asia/Kolkata')).toBe('04-Sep-2026 04:35:07 GMT+5:30');
    expect(timeText(Date.UTC(2026, 0, 1), 'UTC')).toBe('01-Jan-2026 00:00:00 UTC');
    expect(clockText(timeMs, 'UTC')).toBe('23:05:07');
  });

  it.each([
    [-5_000, 'just now'],
    [1_400, 'just now'],
    [8_000, '8 seconds ago'],
    [59_400, '59 seconds ago'],
    [60_000, '1 minute ago'],
    [3_599_000, '59 minutes ago'],
    [7_200_000, '2 hours ago'],
    [200_000_000, '2 days ago'],
  ])('%i ms ago is %j', (elapsedMs, text) => {
    expect(relativeTimeText(elapsedMs)).toBe(text);
  });

  it('a known phase is described in words, and an unknown phase is shown by its name', () => {
    expect(phaseText('preparing')).toBe('institutions are checking the proposal');
    expect(phaseText('another')).toBe('another');
    expect(shortHash('0123456789abcdef')).toBe('0123 4567 89ab');
  });
});

/**
 * Preloaded into test processes (`node --require`) to move their clock ahead by PHR_CLOCK_AHEAD_MS, in every
 * thread. Time still passes. Timers, monotonic time and file times are unaffected.
 */
const aheadMs = Number(process.env['PHR_CLOCK_AHEAD_MS']);
if (!Number.isSafeInteger(aheadMs)) throw new Error('PHR_CLOCK_AHEAD_MS must be a number of milliseconds');

const machineNow = Date.now;
Date.now = () => machineNow() + aheadMs;
const MovedDate = new Proxy(Date, {
  construct: (target, given: unknown[], asked: new () => Date) =>
    Reflect.construct(target, given.length === 0 ? [target.now()] : given, asked) as Date,
  apply: () => new MovedDate().toString(),
});
Date.prototype.constructor = MovedDate;
globalThis.Date = MovedDate;

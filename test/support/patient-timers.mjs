// Imported before a bundle, whose clock a test cannot replace. Its timeouts and those of the AWS SDK
// become ten times as long. Its sleeps and the SDK's short backoffs keep their length.
const stretch = (ms) => (ms >= 1_000 ? 10 * ms : ms);

const timeout = AbortSignal.timeout.bind(AbortSignal);
AbortSignal.timeout = (ms) => timeout(stretch(ms));

const startTimer = setTimeout;
globalThis.setTimeout = (action, ms, ...args) => startTimer(action, stretch(ms), ...args);

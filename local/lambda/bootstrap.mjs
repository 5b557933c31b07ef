// The Lambda runtime of one sandbox. It polls the Runtime API for the next event, runs the handler,
// and returns the result.
import { lookup } from 'node:dns';
import { BlockList, isIP, Socket } from 'node:net';
import { networkInterfaces } from 'node:os';

const base = `http://${process.env.AWS_LAMBDA_RUNTIME_API}/2018-06-01/runtime`;

// Redirects Slack's two hosts to the drill's fake, as a hosts file would. The bundle is the
// deployed one: it cannot be configured with another Slack host, and no real deployment runs this
// file.
const slack = process.env.LOCAL_SLACK_URL;
if (slack) {
  const direct = globalThis.fetch;
  globalThis.fetch = (input, init) => {
    const { origin, pathname, search } = new URL(input instanceof Request ? input.url : input);
    const isSlack = origin === 'https://slack.com' || origin === 'https://hooks.slack.com';
    return direct(isSlack ? new URL(`${pathname}${search}`, slack) : input, init);
  };
}

// Lambda has no route to a private address, so a connection to one never opens. Loopback stands
// for the internet here, except 127.10.0.0/16, which stands for the operator's own network. A
// function in a VPC reaches that network, and this machine's own private addresses.
const privateRanges = new BlockList();
for (const range of [
  '127.10.0.0/16',
  '10.0.0.0/8',
  '100.64.0.0/10',
  '169.254.0.0/16',
  '172.16.0.0/12',
  '192.168.0.0/16',
  'fc00::/7',
  'fe80::/10',
]) {
  const [network, bits] = range.split('/');
  privateRanges.addSubnet(network, Number(bits), `ipv${isIP(network)}`);
}

const isOnThisMachine = (address) =>
  address.startsWith('127.') ||
  Object.values(networkInterfaces()).some((all) => all.some((own) => own.address === address));

// The rig's machines and chain are in 10.0.0.0/8, inside the rig's own network namespace.
const hasRoute = (address) =>
  (process.env.LOCAL_IN_RIG === 'true' && address.startsWith('10.')) ||
  !privateRanges.check(address, `ipv${isIP(address)}`) ||
  (process.env.LOCAL_IN_VPC === 'true' && isOnThisMachine(address));

/** A lookup that never calls back leaves its socket connecting, and no packet is sent. */
const lookUpRouted = (resolve) => (host, options, done) => {
  resolve(host, options, (error, found, family) => {
    if (error) done(error);
    else if (Array.isArray(found)) {
      const routed = found.filter(({ address }) => hasRoute(address));
      if (routed.length > 0) done(null, routed);
    } else if (hasRoute(found)) done(null, found, family);
  });
};

const { connect } = Socket.prototype;
Socket.prototype.connect = function (...args) {
  // `net.connect` passes its arguments as one array.
  const [options, onConnect] = Array.isArray(args[0]) ? args[0] : args;
  if (typeof options?.host !== 'string') return connect.apply(this, args);
  const isUnrouted = isIP(options.host) !== 0 && !hasRoute(options.host);
  const route = isUnrouted
    ? { host: 'unrouted.invalid', lookup: () => undefined }
    : { lookup: lookUpRouted(options.lookup ?? lookup) };
  return connect.call(this, { ...options, ...route }, onConnect ?? undefined);
};

const { [process.env.BATON_HANDLER]: handler } = await import(process.env.BATON_BUNDLE);

// The pool holds the other end of stdin, so a sandbox never outlives it.
process.stdin.resume();
process.stdin.once('end', () => process.exit(0));

for (;;) {
  const next = await fetch(`${base}/invocation/next`);
  if (next.status !== 200) break;
  const id = next.headers.get('lambda-runtime-aws-request-id');
  const deadline = Number(next.headers.get('lambda-runtime-deadline-ms'));
  const context = {
    awsRequestId: id,
    functionName: process.env.AWS_LAMBDA_FUNCTION_NAME,
    invokedFunctionArn: `arn:aws:lambda:${process.env.AWS_REGION}:123456789012:function:${process.env.AWS_LAMBDA_FUNCTION_NAME}`,
    getRemainingTimeInMillis: () => deadline - Date.now(),
  };
  try {
    const result = await handler(await next.json(), context);
    await fetch(`${base}/invocation/${id}/response`, {
      method: 'POST',
      body: JSON.stringify(result ?? null),
    });
  } catch (error) {
    const body = {
      errorType: error?.name ?? 'Error',
      errorMessage: error?.message ?? String(error),
      trace: [],
    };
    await fetch(`${base}/invocation/${id}/error`, { method: 'POST', body: JSON.stringify(body) });
  }
}

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

/** The part of EC2's metadata service, version 2, that serves an instance's credentials. */

const token = 'a-session-token';
const credentialsPath = '/latest/meta-data/iam/security-credentials/';

/** @param getProfile returns undefined while the instance has no role. */
export const startMetadataService = async (
  getProfile: () => { readonly role: string; readonly accessKeyId: string } | undefined,
) => {
  const respond = (path: string): string | undefined => {
    const profile = getProfile();
    if (path === credentialsPath) return profile?.role;
    if (!profile || path !== `${credentialsPath}${profile.role}`) return undefined;
    return JSON.stringify({
      AccessKeyId: profile.accessKeyId,
      SecretAccessKey: 'local',
      Token: 'local',
      Expiration: new Date(Date.now() + 6 * 3_600_000).toISOString(),
    });
  };
  const server = createServer(({ method, url = '', headers }, response) => {
    if (method === 'PUT' && url === '/latest/api/token') response.end(token);
    else if (headers['x-aws-ec2-metadata-token'] !== token) response.writeHead(401).end();
    else {
      const body = respond(url);
      response.writeHead(body === undefined ? 404 : 200).end(body);
    }
  });
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  const { port } = server.address() as AddressInfo;
  return { url: `http://127.0.0.1:${port}`, close: () => void server.close() };
};

import { loadBls } from '../keys/bls.ts';

const secret = Buffer.alloc(32, 1);
const message = Buffer.alloc(32, 2);
/** BLS signatures are deterministic. */
const blsSignature =
  '0x8c2c04c03113fddb8788b73eb9b8de606d02e77246c72ad6b5cbf143f3ad41f11b7d3c337ae830dddd474137741675fe0c5b9b7787e46f62571d7826ffe5058a950d947ac1c2638a0ddecd6e59ae04ed8bab2854b13b3980cf73cb402f67c190';

export const tryBls = async (): Promise<boolean> => {
  const bls = await loadBls();
  return bls(secret).sign(message) === blsSignature;
};

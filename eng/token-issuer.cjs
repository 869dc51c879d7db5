// An OpenID provider for librdkafka's tests. It gives a token to anyone.
//   node eng/token-issuer.cjs http://127.0.0.1:PORT
// /keys returns its public key. /valid, /expired and /invalid return a token of that kind.
const crypto = require('node:crypto');
const http = require('node:http');

const issuer = process.argv[2];
const { publicKey, privateKey } = crypto.generateKeyPairSync('rsa', { modulusLength: 2048 });
const encode = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');

function issue(kind) {
  const exp = Math.floor(Date.now() / 1000) + (kind === '/expired' ? -3600 : 3600);
  const signed = `${encode({ alg: 'RS256', kid: 'only' })}.${encode({ iss: issuer, aud: 'streamhouse', sub: 'tester', exp })}`;
  return `${signed}.${crypto.sign('sha256', Buffer.from(kind === '/invalid' ? 'something else' : signed), privateKey).toString('base64url')}`;
}

http.createServer((request, response) => {
  const keys = [{ ...publicKey.export({ format: 'jwk' }), kid: 'only' }];
  response.setHeader('Content-Type', 'application/json');
  response.end(JSON.stringify(request.url === '/keys' ? { keys } : { access_token: issue(request.url) }));
}).listen(new URL(issuer).port, '127.0.0.1');

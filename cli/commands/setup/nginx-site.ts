import { TLS_1_2_CIPHERS } from '#node/services/tls-certificate.ts';
import { targetOf } from './prometheus.ts';

/** A page's event stream and its long poll each take a connection to the browser and one to the node. */
const CONNECTIONS_PER_PAGE = 4;

interface NginxSiteOptions {
  publicOrigin: string;
  apiHost?: string;
  apiPort: number;
  streamsMax: number;
  certificate: string;
  certificateKey: string;
}

/**
 * An nginx site configuration. Only the start page redirects to HTTPS. Other plain HTTP requests fail, so
 * that a client that sends its token unencrypted is noticed.
 */
export function nginxSite({
  publicOrigin,
  apiHost,
  apiPort,
  streamsMax,
  certificate,
  certificateKey,
}: NginxSiteOptions): string {
  const { hostname, port } = new URL(publicOrigin);
  const connections = CONNECTIONS_PER_PAGE * streamsMax;
  return `# A site cannot raise nginx's limits. For ${streamsMax} open pages, set these in nginx.conf:
#   worker_rlimit_nofile ${2 * connections};
#   events { worker_connections ${connections}; }
server {
  listen ${port || '443'} ssl http2;
  server_name ${hostname};
  ssl_certificate     ${quoted(certificate)};
  ssl_certificate_key ${quoted(certificateKey)};
  ssl_protocols TLSv1.2 TLSv1.3;
  ssl_ciphers ${TLS_1_2_CIPHERS};
  client_max_body_size 8m;
  location / {
    proxy_pass http://${targetOf({ host: apiHost, port: apiPort })};
    proxy_http_version 1.1;
    proxy_set_header Host $host${port && `:${port}`};
    proxy_set_header X-Forwarded-For $remote_addr;
    proxy_set_header Connection "";
    proxy_buffering off;
    proxy_read_timeout 1h;
  }
}
server {
  listen 80;
  server_name ${hostname};
  location = / { return 301 ${publicOrigin}/; }
  location / { return 426; }
}
`;
}

const quoted = (path: string): string => (/^[\w./@-]+$/.test(path) ? path : JSON.stringify(path));

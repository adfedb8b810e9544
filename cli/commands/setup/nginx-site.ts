import { TLS_1_2_CIPHERS } from '#node/services/tls-certificate.ts';

interface NginxSiteOptions {
  publicOrigin: string;
  apiPort: number;
  certificate: string;
  certificateKey: string;
}

/**
 * An nginx site configuration. Only the start page redirects to HTTPS. Other plain HTTP requests fail, so
 * that a client that sends its token unencrypted is noticed.
 */
export function nginxSite({ publicOrigin, apiPort, certificate, certificateKey }: NginxSiteOptions): string {
  const { hostname, port } = new URL(publicOrigin);
  return `server {
  listen ${port || '443'} ssl http2;
  server_name ${hostname};
  ssl_certificate     ${certificate};
  ssl_certificate_key ${certificateKey};
  ssl_protocols TLSv1.2 TLSv1.3;
  ssl_ciphers ${TLS_1_2_CIPHERS};
  client_max_body_size 8m;
  location / {
    proxy_pass http://127.0.0.1:${apiPort};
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

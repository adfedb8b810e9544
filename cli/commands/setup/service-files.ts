import { TLS_1_2_CIPHERS } from '#node/services/tls-certificate.ts';

/** What runs a node as a service of the machine. */
export interface SystemdUnitOptions {
  /** The words that start `phr`, as full paths. */
  program: readonly string[];
  configFile: string;
  /** The one folder that the node writes to. */
  directory: string;
  user: string;
  /** It listens on port 443. */
  isTls: boolean;
}

/** A systemd unit that gives the node its own folder and nothing else. */
export function systemdUnit({ program, configFile, directory, user, isTls }: SystemdUnitOptions): string {
  // Below these the unit would find neither program nor data.
  const isAtHome = [...program, directory].some((path) => /^\/(?:home|root)\b/.test(path));
  return `[Unit]
Description=PHR Mesh node
Wants=network-online.target
After=network-online.target time-sync.target

[Service]
User=${user}
ExecStart=${[...program, 'start', '--config', configFile].map((word) => quoted(word.replaceAll('$', '$$$$'))).join(' ')}
ReadWritePaths=${quoted(directory)}
UMask=0077
NoNewPrivileges=yes
ProtectSystem=strict
ProtectHome=${isAtHome ? 'read-only' : 'yes'}
PrivateTmp=yes
PrivateDevices=yes
CapabilityBoundingSet=${isTls ? 'CAP_NET_BIND_SERVICE\nAmbientCapabilities=CAP_NET_BIND_SERVICE' : ''}
RestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX AF_NETLINK
SystemCallFilter=@system-service
Restart=on-failure
RestartSec=10

[Install]
WantedBy=multi-user.target
`;
}

/** As systemd reads words: `%` begins a specifier. */
function quoted(word: string): string {
  const text = word.replaceAll('%', '%%');
  return /^[\w./@%:=$-]+$/.test(text) ? text : `"${text.replaceAll(/["\\]/g, String.raw`\$&`)}"`;
}

interface NginxSiteOptions {
  publicOrigin: string;
  apiPort: number;
  certificate: string;
  certificateKey: string;
}

/**
 * A site for nginx. Only the start page redirects to HTTPS: a program that sends its token in the clear has to fail, so
 * that somebody notices.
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

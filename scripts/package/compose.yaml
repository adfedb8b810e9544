# An example: one member with its backups and Prometheus. DEPLOYMENT.md, "In containers", has the steps.
name: phr

x-phr: &phr
  image: phr-mesh
  restart: unless-stopped
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']

services:
  node:
    <<: *phr
    build:
      context: ../..
      dockerfile: scripts/package/Containerfile
    environment:
      PHR_MONITOR_HOST: 0.0.0.0
    ports:
      - '7400:7400'
      # Only the TLS proxy on this machine may reach the API.
      - '127.0.0.1:7401:7401'
    volumes:
      - data:/data
    stop_grace_period: 1m

  backup:
    <<: *phr
    pull_policy: never
    command: [backup, run, --backup, /mnt/phr/backup]
    environment:
      PHR_CONFIG: /data/node/config.json
    # The backup asks the node on loopback for the records that only other members hold, and checks that its process runs.
    network_mode: service:node
    pid: service:node
    depends_on:
      node: { condition: service_started, restart: true }
    healthcheck: { disable: true }
    volumes:
      - data:/data
      # The folder around the mount point, so that the container sees a disk that is mounted later.
      - type: bind
        source: ${PHR_BACKUP_DIRECTORY:-/mnt/phr}
        target: /mnt/phr${PHR_BACKUP_DIRECTORY:+/backup}
        bind: { create_host_path: false, propagation: rslave }

  prometheus:
    image: docker.io/prom/prometheus:v3.5.0
    restart: unless-stopped
    ports:
      - '127.0.0.1:9090:9090'
    extra_hosts: ['host.docker.internal:host-gateway']
    configs:
      - { source: prometheus, target: /etc/prometheus/prometheus.yml }
    volumes:
      - metrics:/prometheus
      - ../../docs/monitoring/alerts.yml:/etc/prometheus/alerts.yml:ro

configs:
  prometheus:
    content: |
      global:
        scrape_interval: 15s
        evaluation_interval: 15s
      rule_files: [alerts.yml]
      alerting:
        alertmanagers:
          - static_configs:
              - targets: ['${PHR_ALERTMANAGER:-host.docker.internal:9093}']
      scrape_configs:
        - job_name: phr
          static_configs:
            - targets: ['node:7402']

volumes:
  data:
  metrics:

# Configuration of Prometheus for the peers in docker-compose.yml. For other peers, copy the job to your own
# configuration and change the targets to their HTTP ports.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [rules.yml]

scrape_configs:
  - job_name: namesrv
    static_configs:
      - targets: ["ns1:9874", "ns2:9874", "ns3:9874"] # add "ns4:9874" for the fourth peer

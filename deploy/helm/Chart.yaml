apiVersion: v2
name: namesrv
description: Name servers for Apache RocketMQ that keep their data and form one cluster
type: application
version: 0.3.0
appVersion: "1.11.0"
kubeVersion: ">=1.30.0-0" # pods pause before they stop

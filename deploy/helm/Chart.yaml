apiVersion: v2
name: namesrv
description: Name servers for Apache RocketMQ that keep their data and form one cluster
type: application
version: 0.2.8
appVersion: "1.8.0"
kubeVersion: ">=1.30.0-0" # pods pause before they stop

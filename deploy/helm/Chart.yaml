apiVersion: v2
name: namesrv
description: Name servers for Apache RocketMQ that keep their data and form one cluster
type: application
version: 0.2.7
appVersion: "1.7.0"
kubeVersion: ">=1.30.0-0" # pods pause before they stop

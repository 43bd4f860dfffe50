apiVersion: v2
name: lutra
description: A distributed key-value store with etcd's API
type: application
version: 0.12.0
appVersion: 0.12.0
kubeVersion: ">=1.27.0-0"

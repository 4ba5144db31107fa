apiVersion: v2
name: cocache
description: A read-through cache that runs tenants' loaders and routes
type: application
version: 0.9.0
appVersion: "0.9.0"
kubeVersion: ">=1.27.0-0"

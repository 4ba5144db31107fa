apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization

resources:
  - kubernetes/cocache.yaml
  - kubernetes/valkey.yaml

images:
  - name: cocache
    newName: registry.example.com/cocache # where you pushed the image
    newTag: dev

# Generated names contain a content hash, so a change to either file starts a rolling update.
configMapGenerator:
  - name: cocache-config
    files: [config.yaml]
secretGenerator:
  - name: cocache-tokens
    envs: [.env]

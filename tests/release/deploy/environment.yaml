# The control plane that the chart is tested with. .ci/run installs it with micromamba.
# Before 1.34, a StatefulSet with the policy Parallel ignores minReadySeconds, so an older release is the harder test.
channels: [conda-forge]
dependencies:
  - etcd=3.4.16
  - kubernetes-client=1.33.4
  - kubernetes-server=1.33.4

# Debian 12's rclone has no S3 server, and its nginx would start a service, so .ci/run installs these with micromamba.
channels: [conda-forge]
dependencies:
  - boto3=1.43.107
  - django=6.0.3
  - nginx=1.31.1
  - rclone=1.73.3

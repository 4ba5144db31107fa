# Debian 12's rclone has no S3 server, so .ci/run installs these with micromamba.
channels: [conda-forge]
dependencies:
  - boto3=1.43.107
  - django=6.0.3
  - rclone=1.73.3

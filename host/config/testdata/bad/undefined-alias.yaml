version: 1
redis:
  password: *hunter2

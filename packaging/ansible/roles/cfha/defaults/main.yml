---
cfha_file: /root/cfha/region.yaml
cfha_path: /usr/local/sbin/cfha
cfha_secrets: {}
cfha_restart: false
cfha_allow_undo: false

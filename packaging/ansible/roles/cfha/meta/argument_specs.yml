---
argument_specs:
  main:
    short_description: Builds a PostgreSQL region, and repairs its drift
    options:
      cfha_region:
        type: dict
        required: true
        description: The content of the region file. Each password is a reference to an environment variable (C(env)).
      cfha_secrets:
        type: dict
        default: {}
        description: The passwords, by the names of the environment variables that C(cfha_region) refers to.
      cfha_restart:
        type: bool
        default: false
        description: Whether PostgreSQL and the virtual IP may restart, which interrupts clients.
      cfha_allow_undo:
        type: bool
        default: false
        description: Whether the run may undo a change that was applied from another folder.
      cfha_executable:
        type: path
        description: The cfha executable on the control node, which is copied to the host. Omit it if the host has cfha already.
      cfha_path:
        type: path
        default: /usr/local/sbin/cfha
        description: The path of the cfha executable on the host.
      cfha_file:
        type: path
        default: /root/cfha/region.yaml
        description: The path of the region file on the host. With C(tls), cfha stores the CA beside this file.

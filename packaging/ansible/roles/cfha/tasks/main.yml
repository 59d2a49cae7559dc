---
# One host runs cfha bootstrap for all nodes, even if the play has several hosts.
- name: Install cfha
  ansible.builtin.copy:
    src: '{{ cfha_executable }}'
    dest: '{{ cfha_path }}'
    owner: root
    group: root
    mode: '0755'
  when: cfha_executable is defined
  run_once: true

- name: Build the region, or repair its drift
  cfha_bootstrap:
    executable: '{{ cfha_path }}'
    file: '{{ cfha_file }}'
    content: '{{ cfha_region | to_nice_yaml(indent=2, sort_keys=false) }}'
    secrets: '{{ cfha_secrets }}'
    restart: '{{ cfha_restart }}'
    allow_undo: '{{ cfha_allow_undo }}'
  run_once: true

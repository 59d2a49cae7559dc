# Names and types of the variables that cfha export --ha-cluster prints, in the form of meta/argument_specs.yml.
# Source: https://github.com/linux-system-roles/ha_cluster, meta/argument_specs.yml, commit 52f76714553c1b3d3edd57111acd56c6019f224e
pair: &pair
  name: { type: str, required: true }
  value: { type: str }
pairs: &pairs { type: list, elements: dict, options: *pair }
sets: &sets { type: list, elements: dict, options: { attrs: *pairs } }

options:
  ha_cluster_cluster_name: { type: str }
  ha_cluster_hacluster_password: { type: str }
  ha_cluster_hacluster_qdevice_password: { type: str }
  ha_cluster_transport:
    type: dict
    options:
      type: { type: str, choices: [knet, udp, udpu] }
      options: *pairs
      links: { type: list, elements: list }
      compression: *pairs
      crypto: *pairs
  ha_cluster_totem: { type: dict, options: { options: *pairs } }
  ha_cluster_quorum:
    type: dict
    options:
      options: *pairs
      device:
        type: dict
        options:
          model: { type: str, required: true }
          model_options: *pairs
          generic_options: *pairs
          heuristics_options: *pairs
  ha_cluster_node_options:
    type: list
    elements: dict
    options:
      node_name: { type: str, required: true }
      pcs_address: { type: str }
      corosync_addresses: { type: list, elements: str }
      sbd_watchdog_modules: { type: list, elements: str }
      sbd_watchdog_modules_blocklist: { type: list, elements: str }
      sbd_watchdog: { type: str }
      sbd_devices: { type: list, elements: str }
      attributes: *sets
      utilization: { type: list, elements: dict }
  ha_cluster_cluster_properties: *sets
  ha_cluster_resource_primitives:
    type: list
    elements: dict
    options:
      id: { type: str, required: true }
      agent: { type: str, required: true }
      instance_attrs: *sets
      meta_attrs: *sets
      copy_operations_from_agent: { type: bool }
      operations:
        type: list
        elements: dict
        options:
          action: { type: str, required: true }
          attrs: { type: list, elements: dict, required: true, options: *pair }
      utilization: { type: list, elements: dict }
  ha_cluster_resource_clones:
    type: list
    elements: dict
    options:
      resource_id: { type: str, required: true }
      promotable: { type: bool }
      id: { type: str }
      meta_attrs: *sets
  ha_cluster_resource_defaults:
    type: dict
    options:
      meta_attrs:
        type: list
        elements: dict
        options:
          id: { type: str }
          rule: { type: str }
          score: { type: str }
          attrs: *pairs
  ha_cluster_stonith_levels:
    type: list
    elements: dict
    options:
      level: { type: int, required: true }
      target: { type: str }
      target_pattern: { type: str }
      target_attribute: { type: str }
      target_value: { type: str }
      resource_ids: { type: list, elements: str, required: true }
  ha_cluster_constraints_colocation:
    type: list
    elements: dict
    options:
      resource_follower: &located
        type: dict
        options:
          id: { type: str }
          role: { type: str, choices: [Started, Unpromoted, Promoted] }
      resource_leader: *located
      resource_sets: { type: list, elements: dict }
      id: { type: str }
      options: *pairs
  ha_cluster_constraints_location:
    type: list
    elements: dict
    options:
      resource: *located
      rule: { type: str }
      id: { type: str }
      options: *pairs
  ha_cluster_constraints_order:
    type: list
    elements: dict
    options:
      resource_first: &ordered
        type: dict
        options:
          id: { type: str }
          action: { type: str, choices: [start, stop, promote, demote] }
      resource_then: *ordered
      resource_sets: { type: list, elements: dict }
      id: { type: str }
      options: *pairs

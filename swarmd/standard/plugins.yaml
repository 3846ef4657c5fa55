plugins:  # The standard set: what a node runs where its file says nothing else.
  consensus: {use: raft}
  store: {use: store}
  proxy: {use: proxy-raft}
  dispatcher: {use: dispatcher}
  ca: {use: ca}
  agent: {use: agent}
  executor:
    - {use: auto, default: true}
    - {use: process}
  network: {use: overlay, optional: true}
  control:
    - {use: controlapi}
    - {use: dockerapi}
    - {use: webview}
  components:
    - {use: orchestrator}
    - {use: scheduler}
    - {use: allocator}
    - {use: keymanager}
    - {use: rolemanager}
    - {use: gossip}
    - {use: logbroker}
    - {use: volumes}
    - {use: engine-pool}
    - {use: access}
    - {use: admission-http}
    - {use: audit}
    - {use: backup}
    - {use: task-streams}
    - {use: usage}
    - {use: local-volumes}
    - {use: notify}
    - {use: releases}
    - {use: schedules}
    - {use: autoscaler}
    - {use: image-updates}
    - {use: rebalancer, only_labelled: true}
    - {use: images}
    - {use: gateway}

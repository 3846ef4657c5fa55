# Admission servers: how they are stored, and how a write waits for their answers.
swarm_add_library(swarm_admission_servers SOURCES src/review.cpp src/servers.cpp
  LINK swarm::core swarm_base)
swarm_add_test(admission_review_test LABEL unit SOURCES tests/review_test.cpp
  LINK swarm_admission_servers swarm_fakes)

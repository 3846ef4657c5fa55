# Releases that fail and are rolled back, with real programs.
swarm_add_test(bad_releases_test LABEL interop WAITS TIMEOUT 900 SOURCES bad_releases_test.cpp
  LINK swarm_test_teams swarm_test_images)
swarm_also_as_deployer(bad_releases_test)
swarm_add_namespace_test(release_day_test release_day_test.py integration)
swarm_add_namespace_test(release_leader_test rollouts_test.py integration LeaderTest)
swarm_add_namespace_test(release_application_test rollouts_test.py integration ApplicationTest)

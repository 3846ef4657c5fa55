# Archives between the image store and real Docker Engines.
swarm_add_test(image_archives_test LABEL interop WAITS TIMEOUT 300 SOURCES image_archives_test.cpp
  LINK swarm_image_store swarm_test_images swarm_test_registry swarm_test_engine swarm_core_internal)
swarm_with_newer_engine(image_archives_test)

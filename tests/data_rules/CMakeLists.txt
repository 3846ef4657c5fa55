add_test(NAME data_model_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/model_test.py)
set_tests_properties(data_model_test PROPERTIES LABELS unit TIMEOUT 60)

set(run ${CMAKE_CURRENT_SOURCE_DIR}/data-run ${CMAKE_BINARY_DIR} --no-shrink)
add_test(NAME data_ways_out_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/ways-out ${CMAKE_BINARY_DIR})
add_test(NAME data_run_test COMMAND ${run})
# One step against each rule.
string(JOIN " " steps add:a:database:volume add:b:database:image add:c:uploads:prepared deploy:same:prune
  rename_service:a start_first:b release deploy:docker:prune reboot:n2:without-disk remove)
foreach(executor process docker)
  add_test(NAME data_run_${executor}_test COMMAND ${run} --executor ${executor} --play ${steps})
endforeach()
# A relative path, with both clients in turn, and newer than a backup.
string(JOIN " " steps add:a:uploads:project deploy:same:prune backup deploy:docker-new:keep release deploy:laptop:prune
  deploy:docker-new:keep rename_data:a deploy:same:prune restore deploy:laptop:prune)
add_test(NAME data_run_two_clients_test COMMAND ${run} --play ${steps})
# Only the version that still runs mounts the folder that is deleted.
string(JOIN " " steps add:a:uploads:project deploy:same:prune release deploy:same:prune deploy:docker-new:keep
  delete_old_checkouts deploy:same:prune)
add_test(NAME data_run_deleted_folder_test COMMAND ${run} --play ${steps})
set_tests_properties(data_ways_out_test data_run_test data_run_process_test data_run_docker_test data_run_two_clients_test
  data_run_deleted_folder_test PROPERTIES LABELS "integration;waits" TIMEOUT 1800 SKIP_RETURN_CODE 77)

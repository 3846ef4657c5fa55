add_test(NAME data_model_test COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/model_test.py)
set_tests_properties(data_model_test PROPERTIES LABELS unit TIMEOUT 60)

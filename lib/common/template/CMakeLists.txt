# Placeholders in service specs: used by the agent, which expands them, and the control API, which
# checks them. swarmctl shows what --format asks for.
swarm_add_library(swarm_template
  SOURCES src/call.cpp src/compare.cpp src/constants.cpp src/escape.cpp src/evaluator.cpp src/expand.cpp
    src/expander.cpp src/format.cpp src/functions.cpp src/letters.cpp src/lexer.cpp src/numbers.cpp
    src/output_functions.cpp src/parser.cpp src/pipeline.cpp src/pipeline_reader.cpp src/printf.cpp
    src/render.cpp src/tree.cpp src/value.cpp
  LINK swarm::api swarm_base)
swarm_add_test(template_test LABEL unit SOURCES tests/expand_test.cpp tests/go_results_test.cpp
    tests/render_test.cpp
  LINK swarm_template)

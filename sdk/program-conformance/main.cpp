// swarm-executor-conformance: runs the executor's conformance suite against a program.
#include <iostream>
#include <string_view>

#include "base/log.h"
#include "given_program.h"
#include "runtime/process_end.h"

namespace {

constexpr std::string_view kUsage =
    R"(Usage: swarm-executor-conformance [OPTIONS] PROGRAM [ARGUMENT...]

Checks a program that serves swarm_executor.proto. It starts the program as swarmd
would, with a state folder in /tmp, gives it tasks, and kills it in between.

Options:
  --image NAME            Image of the tasks, if the program runs images. It needs
                          sh and sleep (default busybox)
  --gtest_filter=PATTERN  Run only these cases, such as '*Logs*'. Other flags of
                          GoogleTest work too

Exit code: 0 if all cases pass, 1 if one fails, 2 for a wrong command line.
)";

}  // namespace

int main(int argc, char** argv) {
  swarm::conformance::ProgramSetup& setup = swarm::conformance::GivenProgram();
  setup.image = "busybox";
  std::vector<char*> for_gtest = {argv[0]};
  int next = 1;
  for (; next < argc && argv[next][0] == '-'; ++next) {
    const std::string_view flag = argv[next];
    if (flag.starts_with("--gtest_")) {
      for_gtest.push_back(argv[next]);
    } else if (flag == "--image" && next + 1 < argc) {
      setup.image = argv[++next];
    } else {
      const bool asked = flag == "--help" || flag == "-h";
      (asked ? std::cout : std::cerr) << kUsage;
      return asked ? 0 : 2;
    }
  }
  if (next == argc || argv[next][0] == '\0') {
    std::cerr << kUsage;
    return 2;
  }
  setup.command.assign(argv + next, argv + argc);
  setup.log = swarm::MakeLogger({});

  int count = static_cast<int>(for_gtest.size());
  for_gtest.push_back(nullptr);
  testing::InitGoogleTest(&count, for_gtest.data());
  // The plugin keeps the time limits, so that case says nothing about a program.
  std::string filter = GTEST_FLAG_GET(filter);
  filter += filter.find('-') == std::string::npos ? "-" : ":";
  GTEST_FLAG_SET(filter, filter + "*AnOperationThatTakesTooLongFails*");

  const swarm::Status answers = swarm::conformance::ProgramRig(setup).Describe().status();
  if (!answers.ok()) {
    std::cerr << "Error: the executor cannot be tested: " << answers.message() << '\n';
    swarm::EndProcess(1);
  }
  swarm::EndProcess(RUN_ALL_TESTS());
}

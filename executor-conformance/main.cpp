// swarm-executor-conformance: runs the executor's conformance suite against a program.
#include <unistd.h>

#include <iostream>
#include <string_view>

#include "base/log.h"
#include "base/strings.h"
#include "given_program.h"
#include "reboot.h"
#include "rules.h"
#include "runtime/process_end.h"
#include "swarm/check.h"
#include "task_message.h"

namespace {

constexpr std::string_view kUsage =
    R"(Usage: swarm-executor-conformance [OPTIONS] PROGRAM [ARGUMENT...]

Checks a program that serves swarm_executor.proto. It starts the program as swarmd
would, with a state folder in /tmp, gives it tasks, and kills it in between.
It also checks each optional field and call that the program names. Run it as the
user of swarmd.

Options:
  --image NAME            Image of the tasks, if the program names the field image.
                          It needs sh and the usual tools (default busybox)
  --gtest_filter=PATTERN  Run only these cases, such as '*Logs*'. Other flags of
                          GoogleTest work too, all of them also after PROGRAM

Exit code: 0 if all cases pass, 1 if one fails, 2 for a wrong command line.
)";

class RulePrinter final : public testing::EmptyTestEventListener {
 public:
  static std::string RuleOf(const testing::TestInfo& test) {
    const std::string name = test.name();
    return swarm::conformance::RuleOf(name.substr(0, name.find('/')));
  }

 private:
  void OnTestEnd(const testing::TestInfo& test) override {
    if (!test.result()->Failed()) return;
    std::cout << "The program breaks this part of swarm_executor.proto:\n"
              << RuleOf(test) << std::flush;
  }
};

// Ensures that every failure can quote the violated part of swarm_executor.proto, even after a case
// is added or the .proto file changes.
void CheckEachCaseHasARule() {
  const testing::UnitTest& all = *testing::UnitTest::GetInstance();
  for (int i = 0; i < all.total_test_suite_count(); ++i) {
    const testing::TestSuite& suite = *all.GetTestSuite(i);
    for (int k = 0; k < suite.total_test_count(); ++k) {
      SWARM_CHECK(!RulePrinter::RuleOf(*suite.GetTestInfo(k)).empty(),
                  "rules.cpp finds each case's rule");
    }
  }
}

// Skips the cases for features that the program does not claim, and prints which they are.
void SelectCases(const swarmd::executor::v1::Description& claims) {
  namespace external = swarm::executor_external;
  std::string filter = GTEST_FLAG_GET(filter);
  filter += !filter.contains('-') ? "-" : ":";
  // Skip this case: the plugin executor-external enforces the timeouts, not the program.
  filter += "*AnOperationThatTakesTooLongFails*";
  std::vector<std::string> unnamed;
  const auto* task = swarmd::executor::v1::Task::descriptor();
  for (int i = 0; i < task->field_count(); ++i) {
    const std::string& field = task->field(i)->name();
    if (task->field(i)->number() < external::kFirstOptionalField ||
        external::Applies(claims, field))
      continue;
    unnamed.push_back(field);
    filter += ":FieldSuite." + field + "/*";
  }
  for (const std::string call : {"CheckHealth", "Exec"}) {
    if (external::Serves(claims, call)) continue;
    unnamed.push_back(call);
    filter += ":CallSuite." + call + "_*";
  }
  GTEST_FLAG_SET(filter, filter);
  if (unnamed.empty()) return;
  std::cout << "Not checked, because Describe does not name them: "
            << swarm::base::Join(unnamed, ", ") << '\n';
}

swarm::Result<swarmd::executor::v1::Description> AskProgram(
    const swarm::conformance::ProgramSetup& setup) {
  swarm::conformance::ProgramRig rig(setup);
  SWARM_RETURN_IF_ERROR(rig.Describe().status());
  swarmd::executor::v1::Description claims = rig.ProgramDescription();
  for (const std::string field : {"network", "root"}) {
    if (geteuid() == 0 || !swarm::executor_external::Applies(claims, field)) continue;
    return swarm::Status(swarm::Code::kPermissionDenied,
                         "its program names the field " + field +
                             ", which only root can provide; run this command as root");
  }
  return claims;
}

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
  for (; next < argc; ++next) {
    if (std::string_view(argv[next]).starts_with("--gtest_")) {
      for_gtest.push_back(argv[next]);
    } else {
      setup.command.emplace_back(argv[next]);
    }
  }
  swarm::conformance::AdoptOrphans();
  setup.log = swarm::MakeLogger({});

  int count = static_cast<int>(for_gtest.size());
  for_gtest.push_back(nullptr);
  testing::InitGoogleTest(&count, for_gtest.data());
  CheckEachCaseHasARule();
  testing::UnitTest::GetInstance()->listeners().Append(new RulePrinter);

  const auto claims = AskProgram(setup);
  if (!claims.ok()) {
    std::cerr << "Error: the executor cannot be tested: " << claims.status().message() << '\n';
    swarm::EndProcess(1);
  }
  SelectCases(*claims);
  swarm::EndProcess(RUN_ALL_TESTS());
}

// The main function of a program that holds several suites. It runs the cases of the given sources,
// or else all cases: PROGRAM [--gtest_...] [SOURCE ...]
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

namespace {

// Each .cpp file belongs to one suite. A case that is defined in a header runs with every suite.
bool IsOfAnotherSuite(std::string_view file, const std::vector<std::string>& sources) {
  return file.ends_with(".cpp") && std::ranges::none_of(sources, [&](const std::string& source) {
           return file.ends_with("/" + source);
         });
}

// Adds to the negative part of the filter, so that the caller's filter still applies.
void LeaveOutOtherSuites(const std::vector<std::string>& sources) {
  std::string filter = GTEST_FLAG_GET(filter);
  if (filter.find('-') == std::string::npos) filter += '-';
  const testing::UnitTest& all = *testing::UnitTest::GetInstance();
  for (int i = 0; i < all.total_test_suite_count(); ++i) {
    const testing::TestSuite& fixture = *all.GetTestSuite(i);
    for (int j = 0; j < fixture.total_test_count(); ++j) {
      const testing::TestInfo& test = *fixture.GetTestInfo(j);
      if (IsOfAnotherSuite(test.file(), sources)) {
        filter.append(":").append(fixture.name()).append(".").append(test.name());
      }
    }
  }
  GTEST_FLAG_SET(filter, filter);
}

}  // namespace

int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  const std::vector<std::string> sources(argv + 1, argv + argc);
  if (!sources.empty()) LeaveOutOtherSuites(sources);
  return RUN_ALL_TESTS();
}

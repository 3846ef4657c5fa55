// The main function of a program that holds several suites: PROGRAM [--gtest_...] [LEFT_OUT ...]
// It runs all cases except those that LEFT_OUT names, by a source file or by a pattern of
// GoogleTest. So a case that no suite claims runs with each of them, and is never dropped.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

namespace {

// Adds to the negative part of the filter, so that the caller's filter still applies.
void LeaveOut(const std::vector<std::string>& left_out) {
  std::string filter = GTEST_FLAG_GET(filter);
  if (!filter.contains('-')) filter += '-';
  for (const std::string& pattern : left_out) {
    if (!pattern.ends_with(".cpp")) filter.append(":").append(pattern);
  }
  const testing::UnitTest& all = *testing::UnitTest::GetInstance();
  for (int i = 0; i < all.total_test_suite_count(); ++i) {
    const testing::TestSuite& fixture = *all.GetTestSuite(i);
    for (int j = 0; j < fixture.total_test_count(); ++j) {
      const testing::TestInfo& test = *fixture.GetTestInfo(j);
      const std::string_view file = test.file();
      if (std::ranges::any_of(left_out, [file](const auto& name) { return file.ends_with(name); }))
        filter.append(":").append(fixture.name()).append(".").append(test.name());
    }
  }
  GTEST_FLAG_SET(filter, filter);
}

}  // namespace

int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  if (argc > 1) LeaveOut({argv + 1, argv + argc});
  return RUN_ALL_TESTS();
}

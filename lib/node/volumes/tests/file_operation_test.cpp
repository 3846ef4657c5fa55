#include "volumes/file_operation.h"

#include <gtest/gtest.h>

#include <string>
#include <variant>

namespace swarm::volumes {
namespace {

using Request = ::swarmd::v1::NodeVolumeRequest;

Request RequestTo(Request::Action action) {
  Request request;
  request.set_action(action);
  request.set_snapshot_id("id");
  if (action == Request::INDEX) request.add_changed_since(0);
  return request;
}

TEST(FileOperationTest, EitherReleaseReadsTheReportOfEither) {
  const struct {
    Request::Action action;
    helper::Report report;
    std::string line;  // as release 0.5.0 writes it
  } cases[] = {
      {Request::SNAPSHOT, {}, "0\n"},
      {Request::SNAPSHOT, {.pause_ms = 10}, "10\n"},
      {Request::CHECKSUM, {.volumes = {{0xAB, 2, 3}}}, "000000ab 2 3\n"},
      {Request::CHECKSUM, {.volumes = {{0xF0000001, 0, 10}}}, "f0000001 0 10\n"},
      {Request::INDEX,
       {7, 1'800'000'000, {{1, 2, 3, 4, 5}, {6, 7, 8, 9, 10}}},
       "7 1800000000 00000001 2 3 4 5 00000006 7 8 9 10\n"},
  };
  for (const auto& [action, report, line] : cases) {
    Request request = RequestTo(action);
    EXPECT_EQ(FileOperationFor(request, {"/a"})->print_report(report), line);
    request.set_reads_report(true);
    const std::string typed = FileOperationFor(request, {"/a"})->print_report(report);
    const auto from_old = ReportIn(action, line);
    const auto from_new = ReportIn(action, typed);
    ASSERT_TRUE(from_old && from_new) << line;
    EXPECT_EQ(from_old->DebugString(), from_new->DebugString());
    for (const std::string& output : {line, typed}) {
      for (std::size_t size = 0; size < output.size(); ++size)
        EXPECT_FALSE(ReportIn(action, output.substr(0, size))) << line << size;
    }
  }
}

TEST(FileOperationTest, RefusesRequestsThatDoNotFitTheirAction) {
  EXPECT_FALSE(FileOperationFor(RequestTo(Request::INDEX), {"/a", "/b"}).ok());
  EXPECT_FALSE(FileOperationFor(RequestTo(Request::EXCHANGE), {"/a", "/b", "/c"}).ok());
  EXPECT_FALSE(FileOperationFor(RequestTo(Request::PATCH), {"/a"}).ok());
  Request request = RequestTo(Request::EXCHANGE_PART);
  EXPECT_TRUE(FileOperationFor(request, {"/a", "/b"}).ok());
  request.set_part(std::string("..\0", 3));
  EXPECT_FALSE(FileOperationFor(request, {"/a", "/b"}).ok());
}

TEST(FileOperationTest, OnlyAWholeMessageIsDecoded) {
  const std::string bytes =
      Encoded(helper::Request{"/parent", helper::Snapshot{"id", 300, {"/a b"}, {-1}}});
  const auto request = Decoded<helper::Request>(bytes);
  ASSERT_TRUE(request);
  EXPECT_EQ(std::get<helper::Snapshot>(request->operation).changed_since.at(0), -1);
  EXPECT_EQ(Encoded(*request), bytes);
  for (std::size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(Decoded<helper::Request>(bytes.substr(0, size)));
}

}  // namespace
}  // namespace swarm::volumes

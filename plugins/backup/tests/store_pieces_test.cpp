#include "store_pieces.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "swarmkit/v1/snapshot.pb.h"

namespace swarm::backup {
namespace {

// Has one secret and 100 tasks.
class FixedView final : public View {
 public:
  MessagePtr GetMessage(Table, std::string_view) const noexcept override { return nullptr; }
  TaskPtr GetTask(std::string_view) const noexcept override { return nullptr; }
  std::size_t Count(Table) const noexcept override { return 0; }
  Index index() const noexcept override { return Index(1); }

  Status FindMessages(Table table, const By&,
                      Function<bool(const MessagePtr&)> visit) const noexcept override {
    auto secret = std::make_shared<pb::Secret>();
    secret->mutable_spec()->set_data("open sesame");
    if (table == Table::kSecret) visit(secret);
    return {};
  }
  Status FindTasks(const By&, Function<bool(const TaskPtr&)> visit) const noexcept override {
    for (int i = 0; i < 100; ++i) {
      auto task = std::make_shared<Task>();
      task->id = "task" + std::to_string(i);
      visit(task);
    }
    return {};
  }
};

TEST(StorePiecesTest, SmallPiecesJoinToTheWholeSnapshot) {
  auto pieces = StorePieces::Of(FixedView());
  ASSERT_TRUE(pieces.ok()) << pieces.status();
  EXPECT_EQ(pieces->objects(), 101U);
  std::string joined;
  while (!pieces->done()) {
    const std::string piece = pieces->Next(100);
    EXPECT_LT(piece.size(), 200U);
    joined += piece;
  }
  pb::StoreSnapshot snapshot;
  ASSERT_TRUE(snapshot.ParseFromString(joined));
  ASSERT_EQ(snapshot.secrets_size(), 1);
  EXPECT_EQ(snapshot.secrets(0).spec().data(), "open sesame");
  ASSERT_EQ(snapshot.tasks_size(), 100);
  EXPECT_EQ(snapshot.tasks(99).id(), "task99");
}

}  // namespace
}  // namespace swarm::backup
